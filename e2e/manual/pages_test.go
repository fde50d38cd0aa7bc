package manual_test

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/release/manual"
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

// The site builds its menu from the table of contents, which continues in the README.md of a folder.
func TestTheTableOfContentsListsEachPageOnce(t *testing.T) {
	const contents = "docs/README.md"
	all := pages(t)
	listed := map[string]int{contents: 1}
	entry := regexp.MustCompile(`(?m)^ *- \[.*?\]\((.*?)\)`)
	for lists := []string{contents}; len(lists) > 0; lists = lists[1:] {
		for _, m := range entry.FindAllStringSubmatch(all[lists[0]], -1) {
			page := path.Join(path.Dir(lists[0]), m[1])
			listed[page]++
			if isSubject, _ := path.Match("docs/*/README.md", page); isSubject && listed[page] == 1 {
				lists = append(lists, page)
			}
		}
	}
	const maxEntries = 56 // each page but those of the reference, the runbooks and the contributors
	if n := len(entry.FindAllString(all[contents], -1)); n > maxEntries {
		t.Errorf("%s has %d entries, want at most %d: add to the page of the subject instead", contents, n, maxEntries)
	}
	for page := range all {
		isRunbook := strings.HasPrefix(page, "docs/runbooks/Spokedns") // the list of alerts has them
		if listed[page] != 1 && !isRunbook {
			t.Errorf("%s and its subjects list %s %d times", contents, page, listed[page])
		}
	}
}
