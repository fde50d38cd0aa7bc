// Package reference generates the manual's lists of commands, fields of objects, problems and alerts. Each list is written between the
// lines "<!-- generated: NAME -->" and "<!-- end of NAME -->" of its page.
package reference

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// Pages returns the pages of the checkout at root with current lists, as content by path.
func Pages(ctx context.Context, root string) (map[string]string, error) {
	pages := map[string]string{}
	for name, generate := range map[string]func() (map[string]string, error){
		"reference/commands.md": func() (map[string]string, error) { return commandLists(ctx) },
		"reference/objects.md":  func() (map[string]string, error) { return fieldLists(root) },
		"reference/states.md":   problemLists,
		"runbooks/README.md":    func() (map[string]string, error) { return alertLists(root) },
	} {
		path := filepath.Join(root, "docs", name)
		page, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		lists, err := generate()
		if err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		if pages[path], err = withLists(string(page), lists); err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
	}
	return pages, nil
}

// withLists replaces the text between the markers of each list.
func withLists(page string, lists map[string]string) (string, error) {
	for name, list := range lists {
		begin, end := "<!-- generated: "+name+" -->", "<!-- end of "+name+" -->"
		before, rest, _ := strings.Cut(page, begin)
		_, after, found := strings.Cut(rest, end)
		if !found {
			return "", fmt.Errorf("must have the lines %q and %q", begin, end)
		}
		page = before + begin + "\n\n" + strings.TrimSpace(list) + "\n\n" + end + after
	}
	return page, nil
}
