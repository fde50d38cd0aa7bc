package manual_test

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/e2e/manual"
	"github.com/spokedns/spokedns/e2e/stack"
)

// pages returns the text of all pages, by path.
func pages(t *testing.T) map[string]string {
	t.Helper()
	checkout := os.DirFS(stack.Root())
	paths, err := manual.Pages(checkout)
	if err != nil || len(paths) == 0 {
		t.Fatal(paths, err)
	}
	texts := map[string]string{}
	for _, page := range paths {
		text, err := fs.ReadFile(checkout, page)
		if err != nil {
			t.Fatal(err)
		}
		texts[page] = string(text)
	}
	return texts
}

// prose returns a page without its fenced code.
func prose(page string) string {
	return regexp.MustCompile("(?ms)^ *```.*?^ *```$").ReplaceAllString(page, "")
}

func TestShownFilesAreCurrent(t *testing.T) {
	outdated, err := manual.Outdated(os.DirFS(stack.Root()))
	if err != nil {
		t.Fatal(err)
	}
	for page := range outdated {
		t.Errorf("%s shows an outdated file: run make generate", page)
	}
}

// The site draws no box around indented code, and highlights none without a language.
func TestCodeIsFencedWithItsLanguage(t *testing.T) {
	indented := regexp.MustCompile(`\n\n {4,}(\S.*)`)
	for name, page := range pages(t) {
		for _, m := range indented.FindAllStringSubmatch(prose(page), -1) {
			t.Errorf("%s: code must be fenced: %s", name, m[1])
		}
		for _, b := range manual.Blocks(page) {
			if b.Language == "" {
				t.Errorf("%s:%d: the fence must have a language, such as sh, console, yaml or text", name, b.Line)
			}
			if b.Language == "sh" && strings.HasPrefix(b.Text, "$ ") {
				t.Errorf("%s:%d: commands with a prompt must have the language console", name, b.Line)
			}
		}
	}
}

// The site builds its menu from the table of contents.
func TestTheTableOfContentsListsEachPageOnce(t *testing.T) {
	const contents = "docs/README.md"
	all := pages(t)
	listed := map[string]int{contents: 1}
	for _, m := range regexp.MustCompile(`(?m)^ *- \[.*?\]\((.*?)\)`).FindAllStringSubmatch(all[contents], -1) {
		listed[path.Join("docs", m[1])]++
	}
	for page := range all {
		isRunbook := strings.HasPrefix(page, "docs/runbooks/Spokedns") // the list of alerts has them
		if listed[page] != 1 && !isRunbook {
			t.Errorf("%s lists %s %d times", contents, page, listed[page])
		}
	}
}
