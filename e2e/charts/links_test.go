package charts_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
)

func TestLinkedFilesAndHeadingsExist(t *testing.T) {
	for _, pattern := range []string{"*.md", "charts/*/*.md", "docs/*.md", "docs/*/*.md"} {
		pages, err := filepath.Glob(filepath.Join(stack.Root(), pattern))
		if err != nil || len(pages) == 0 {
			t.Fatalf("no page matches %s: %v", pattern, err)
		}
		for _, page := range pages {
			for _, link := range submatches(`\]\(([^):]+)\)`, readFile(t, page)) { // a link with a colon leads to another site
				path, anchor, _ := strings.Cut(link, "#")
				if path == "" { // a link within the page
					path = filepath.Base(page)
				}
				path = filepath.Join(filepath.Dir(page), path)
				if _, err := os.Stat(path); err != nil {
					t.Errorf("%s: %v", page, err)
				} else if anchor != "" && !slices.Contains(anchorsOf(readFile(t, path)), anchor) {
					t.Errorf("%s: %s has no heading for #%s", page, path, anchor)
				}
			}
		}
	}
}

// anchorsOf returns the anchors that GitHub creates for the headings of a page.
func anchorsOf(page string) (anchors []string) {
	punctuation := regexp.MustCompile(`[^a-z0-9_ -]`)
	for _, heading := range submatches(`(?m)^#+ (.+)$`, page) {
		plain := punctuation.ReplaceAllString(strings.ToLower(heading), "")
		anchors = append(anchors, strings.ReplaceAll(plain, " ", "-"))
	}
	return anchors
}
