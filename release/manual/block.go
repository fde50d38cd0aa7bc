// Package manual reads the code blocks of the manual's pages, for the generator and for the tests that keep the pages true.
//
// The words after a block's language say what the block is:
//
//	yaml file PATH     a copy of this file of the checkout, which make generate writes
//	yaml save NAME     a file that the reader saves under this name
//	yaml add NAME      values that the reader adds to the file of this name
//	yaml chart NAME    values that the tests render with this chart
//	sh run             commands that a test runs
//	console run        commands after "$ ", each with the output that a test expects
package manual

import (
	"io/fs"
	"regexp"
	"slices"
	"strings"
)

// Block is a fenced code block.
type Block struct {
	Line      int // of the opening fence, from 1
	Language  string
	Directive string // the first word after the language, such as "file"
	Argument  string // the other words
	Text      string // without the indentation of the fence

	indent     string
	start, end int // offsets of the text in the page
}

// Blocks returns the fenced code blocks of a page.
func Blocks(page string) (blocks []Block) {
	fenced := regexp.MustCompile("(?ms)^( *)```([^\n]*)\n(.*?)^ *```$")
	for _, m := range fenced.FindAllStringSubmatchIndex(page, -1) {
		b := Block{Line: strings.Count(page[:m[0]], "\n") + 1, indent: page[m[2]:m[3]], start: m[6], end: m[7]}
		var rest string
		b.Language, rest, _ = strings.Cut(page[m[4]:m[5]], " ")
		b.Directive, b.Argument, _ = strings.Cut(rest, " ")
		for line := range strings.Lines(page[b.start:b.end]) {
			b.Text += strings.TrimPrefix(line, b.indent)
		}
		blocks = append(blocks, b)
	}
	return blocks
}

// Pages returns the paths of all pages in a checkout, relative to its root.
func Pages(checkout fs.FS) (pages []string, err error) {
	for _, pattern := range []string{"README.md", "CONTRIBUTING.md", "SECURITY.md", "charts/*/*.md", "docs/*.md", "docs/*/*.md"} {
		found, err := fs.Glob(checkout, pattern)
		if err != nil {
			return nil, err
		}
		pages = append(pages, found...)
	}
	slices.Sort(pages)
	return pages, nil
}
