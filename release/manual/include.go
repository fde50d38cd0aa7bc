package manual

import (
	"fmt"
	"io/fs"
	"slices"
	"strings"
)

// WithFiles returns a page in which each block with the directive "file" has the current content of its file.
func WithFiles(checkout fs.FS, page string) (string, error) {
	for _, b := range slices.Backward(Blocks(page)) { // so that the offsets of the remaining blocks stay valid
		if b.Directive != "file" {
			continue
		}
		content, err := fs.ReadFile(checkout, b.Argument)
		if err != nil {
			return "", fmt.Errorf("line %d: %w", b.Line, err)
		}
		var text strings.Builder
		for line := range strings.Lines(string(content)) {
			if line != "\n" {
				text.WriteString(b.indent)
			}
			text.WriteString(line)
		}
		page = page[:b.start] + text.String() + page[b.end:]
	}
	return page, nil
}

// Outdated returns the new content of the pages that show an outdated copy of a file, by path.
func Outdated(checkout fs.FS) (map[string]string, error) {
	paths, err := Pages(checkout)
	if err != nil {
		return nil, err
	}
	outdated := map[string]string{}
	for _, path := range paths {
		page, err := fs.ReadFile(checkout, path)
		if err != nil {
			return nil, err
		}
		current, err := WithFiles(checkout, string(page))
		if err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		if current != string(page) {
			outdated[path] = current
		}
	}
	return outdated, nil
}
