package corefile

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Edit adds and changes our blocks in src, so that they are those for want, and removes all others of ours. It changes
// nothing else. For a src without blocks of ours:
//
//	Edit(Edit(src, want, site), nil, site) == src
//	Edit(Edit(src, want, site), want, site) == Edit(src, want, site)
//
// If our blocks in src are already correct, src is returned unchanged. Every result is parsed again to verify it. An
// error joins one or more *Fault; then src must not be changed.
//
// src can be empty. The result then has only our blocks, for example for a key of a custom ConfigMap.
func Edit(src []byte, want []Forward, site Site) ([]byte, error) {
	want, err := Settle(want) // validates and normalizes the rules
	if err != nil {
		return nil, err
	}
	if err := checkSite(want, site); err != nil {
		return nil, err
	}
	before, err := read(src, site)
	if err != nil {
		return nil, err
	}
	if err := before.checkEditable(want, site); err != nil {
		return nil, err
	}

	var blocks []rendered
	for _, f := range want {
		blocks = append(blocks, render(f, site))
	}
	if before.hasExactly(blocks) {
		return bytes.Clone(src), nil
	}

	var failed error
	for _, next := range before.candidates(blocks) {
		failed = before.prove(next, blocks, site)
		if failed == nil {
			return next, nil
		}
	}
	return nil, &Fault{
		Reason: Unproven,
		Text:   fmt.Sprintf("the edit is not made, because the rest of the file might change with it: %v", failed),
	}
}

// read parses a file without its imports and variables, which are kept unchanged.
func read(src []byte, site Site) (*File, error) {
	f, err := Parse(src, Process{Port: site.Port})
	if err == nil && f.broken != nil {
		return nil, f.broken
	}
	return f, err
}

// checkSite returns a fault if the port or an address of the site cannot be written into a new block.
func checkSite(want []Forward, site Site) error {
	isValidPort := site.Port >= 1 && site.Port <= 65535
	if len(want) > 0 && !isValidPort {
		return &Fault{Reason: Port, Ours: true, Text: fmt.Sprintf("port %d of the default block: must be 1 to 65535", site.Port)}
	}
	for _, word := range append(slices.Clone(site.Bind), site.Prometheus) {
		if strings.ContainsAny(word, "\"\\#{}\r\n \t") && !isReference(word) {
			return &Fault{Reason: Bind, Ours: true, Text: fmt.Sprintf("%q is not an address that a new block can have", word)}
		}
	}
	return nil
}

// isReference reports whether an address contains variables, for example {$POD_IP}:9153.
func isReference(word string) bool {
	hasVariable := strings.Contains(word, "{$") || strings.Contains(word, "{%")
	return hasVariable && !strings.ContainsAny(word, "\"\\#\r\n \t")
}

// checkEditable returns a fault for each reason not to edit the file: a zone that another block serves, a zone that overlaps
// with the cluster's domain, and a changed block of ours whose zones are no longer specified.
func (f *File) checkEditable(want []Forward, site Site) error {
	var faults []error
	for _, b := range f.blocks {
		add := func(r Reason, format string, args ...any) {
			faults = append(faults, &Fault{File: b.File, Line: b.Line, Reason: r, Ours: true, Text: fmt.Sprintf(format, args...)})
		}
		for _, domain := range b.clusterDomains() {
			for _, zone := range zonesOf(want) {
				if how := overlap(zone, domain); how != "" {
					add(ClusterDomain, "zone %q %s, which is served here", zone, how)
				}
			}
		}

		wantedKey := slices.IndexFunc(b.Keys, func(k Key) bool {
			return k.Transport == "dns" && k.Port == site.Port && slices.Contains(zonesOf(want), k.Zone)
		})
		servesWantedZone := wantedKey >= 0
		switch {
		case servesWantedZone && !b.isOursOrAltered():
			add(
				UserZone,
				"zone %q is already served by a block that corednsconfig did not create: delete the block, or remove the zone from the DNSForwarding",
				b.Keys[wantedKey].Zone,
			)
		case !servesWantedZone && b.Altered:
			add(Altered, "this block has corednsconfig's mark but was changed, and its zone is no longer specified: delete the mark or the block")
		}
	}
	return errors.Join(faults...)
}

func zonesOf(want []Forward) []string {
	var all []string
	for _, f := range want {
		all = append(all, f.Zones...)
	}
	return all
}

// hasExactly reports whether the file has exactly these blocks of ours, in any order. It compares their checksums.
func (f *File) hasExactly(blocks []rendered) bool {
	var existing, wanted []string
	for _, b := range f.ownBlocks() {
		if b.Altered {
			return false
		}
		existing = append(existing, b.sum)
	}
	for _, b := range blocks {
		wanted = append(wanted, b.sum)
	}
	slices.Sort(existing)
	slices.Sort(wanted)
	return slices.Equal(existing, wanted)
}

// ownBlocks returns our blocks, including changed ones.
func (f *File) ownBlocks() []Block {
	return slices.DeleteFunc(f.Blocks(), func(b Block) bool { return !b.isOursOrAltered() })
}

// prove verifies the edited text after: our blocks in it must be exactly these blocks, and everything else must be as in f.
func (f *File) prove(after []byte, blocks []rendered, site Site) error {
	next, err := read(after, site)
	switch {
	case err != nil:
		return err
	case !next.hasExactly(blocks):
		return errors.New("the new blocks would not be parsed as they are written")
	case !slices.Equal(f.othersWords(), next.othersWords()):
		return errors.New("other parts of the file would change")
	case !slices.Equal(f.othersBlocks(), next.othersBlocks()):
		return errors.New("other blocks would change")
	}
	return nil
}

// othersWords returns the words outside our blocks. To make line breaks comparable, a word has the prefix "\n" if it starts a line
// or follows a block of ours, and otherwise " ".
func (f *File) othersWords() []string {
	var all []string
	mine := f.ownBlocks()
	var before *token // nil at the start, and after a block of ours
	for _, t := range lex("", f.src) {
		switch {
		case slices.ContainsFunc(mine, func(b Block) bool { return b.Start <= t.start && t.start < b.End }):
			before = nil
			continue
		case before != nil && t.follows(*before):
			all = append(all, " "+t.text)
		default:
			all = append(all, "\n"+t.text)
		}
		before = &t
	}
	return all
}

// othersBlocks returns the text of each block that is not ours.
func (f *File) othersBlocks() []string {
	var all []string
	for _, b := range f.blocks {
		if !b.isOursOrAltered() {
			all = append(all, Quote(b.keys...)+"\n"+strings.Join(b.lines(), "\n"))
		}
	}
	return all
}

// candidates returns possible results of the edit. The first one that prove accepts is used.
func (f *File) candidates(blocks []rendered) [][]byte {
	if old := f.ownBlocks(); len(old) > 0 {
		return [][]byte{f.replace(old, blocks)}
	}
	// Add new blocks at the end, so that the line numbers of the user's blocks do not change. If the file ends with a
	// block without braces, which would include them, add them at the start.
	eol := lineEnd(f.src)
	body := bytes.TrimPrefix(f.src, []byte(byteOrderMark))
	bom := f.src[:len(f.src)-len(body)]
	ours := lines(blocks, eol)
	atStart := slices.Concat(bom, []byte(ours+eol), body)

	// The result ends with a line end only if the file did, so that a removal can restore the file.
	appended := eol + ours
	if len(body) == 0 || body[len(body)-1] == '\n' {
		appended = ours + eol
	}
	atEnd := slices.Concat(f.src, []byte(appended))
	return [][]byte{atEnd, atStart}
}

// replace replaces the first of the old blocks by the new ones, and removes the others. A block is removed together with the one
// line end that was added with it.
func (f *File) replace(old []Block, blocks []rendered) []byte {
	var out []byte
	from := 0 // the next byte of the file to copy
	for i, b := range old {
		eol := lineEnd(f.src[b.Start:])
		out = append(out, f.src[from:b.Start]...)
		from = b.End
		rest := f.src[b.End:]
		switch {
		case i == 0 && len(blocks) > 0:
			out = append(out, lines(blocks, eol)...)
		case bytes.HasPrefix(rest, []byte(eol)):
			from += len(eol) // remove the line end after the block
		case len(rest) == 0:
			out = bytes.TrimSuffix(out, []byte(eol)) // the block ends the file, so remove the line end before it
		}
	}
	return append(out, f.src[from:]...)
}

// lineEnd returns the line end of the first line of src.
func lineEnd(src []byte) string {
	if i := bytes.IndexByte(src, '\n'); i > 0 && src[i-1] == '\r' {
		return "\r\n"
	}
	return "\n"
}

// lines joins the lines of the blocks, without a line end after the last one.
func lines(blocks []rendered, eol string) string {
	var all []string
	for _, b := range blocks {
		all = append(all, b.lines...)
	}
	return strings.Join(all, eol)
}
