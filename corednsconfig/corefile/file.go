package corefile

import (
	"slices"
	"strings"
)

// File is a parsed Corefile.
type File struct {
	src     []byte
	blocks  []Block
	imports []ImportPattern
	known   bool   // all imported files and variables were known
	broken  *Fault // CoreDNS accepts the file, but blocks cannot be added safely
}

// Block is a server block.
type Block struct {
	// Keys are the addresses of the block.
	Keys []Key
	// File is the absolute path of the imported file with the block. Empty: the Corefile itself.
	File string
	// Line of the first address, counted from 1.
	Line int
	// Start and End are the block's range of bytes in the Corefile, from its mark or first address to its closing
	// brace. Both are 0 if the block has no braces, or is imported from a file or snippet.
	Start, End int
	// Bind has the arguments of the block's bind plugins.
	Bind []string
	// Plugins are the names of the block's directives, in order of appearance, without duplicates.
	Plugins []string
	// Ours reports whether this package wrote the block: the checksum in its mark is correct, or it has no mark,
	// because a migration has removed the comments, but is exactly what this package writes.
	Ours bool
	// Altered reports whether the block has our mark, but its content was changed.
	Altered bool

	server
	sum string // fingerprint of its content
}

// ImportPattern is an import directive for files.
type ImportPattern struct {
	// Pattern is an absolute path, which can have a wildcard.
	Pattern string
	// TopLevel reports whether the imported files have server blocks. Otherwise they have directives for the
	// surrounding block.
	TopLevel bool
	// File and Line are the position of the import directive. File is empty for the Corefile itself.
	File string
	Line int
}

// Parse parses a Corefile in the same way as CoreDNS. The error is a *Fault with the reason Syntax, Import or Address.
func Parse(src []byte, p Process) (*File, error) {
	ps := parser{process: p, rest: lex("", src), known: true, snippets: map[string]snippet{}}
	if err := ps.parse(); err != nil {
		return nil, err
	}

	f := &File{src: src, imports: ps.imports, known: ps.known, broken: ps.broken}
	for _, s := range ps.servers {
		b := Block{File: s.first.file, Line: s.first.line, server: s}
		for _, text := range s.keys {
			keys, err := parseKey(text, p)
			if err != nil {
				return nil, faultAt(s.first, Address, "%v", err)
			}
			b.Keys = append(b.Keys, keys...)
		}
		for _, d := range s.directives {
			if !slices.Contains(b.Plugins, d.name) {
				b.Plugins = append(b.Plugins, d.name)
			}
			if d.name == "bind" {
				b.Bind = append(b.Bind, d.args()...)
			}
		}
		if s.hasBracesInOneFile() {
			b.recognize(src, p)
		}
		f.blocks = append(f.blocks, b)
	}
	return f, nil
}

// recognize sets the block's position, and whether it is ours.
func (b *Block) recognize(src []byte, p Process) {
	if b.File != "" {
		src = p.Imports[b.File]
	}
	lines := b.lines()
	b.sum = fingerprint(b.Keys, lines)
	start, sum, marked := findMark(src, b.first.start)
	hasValidMark := marked && sum == b.sum
	b.Ours = hasValidMark || isRendered(b.Keys, lines)
	b.Altered = marked && !b.Ours
	if b.File == "" {
		b.Start, b.End = start, b.last.end
	}
}

// isOursOrAltered reports whether the block is ours, even if it was changed.
func (b Block) isOursOrAltered() bool { return b.Ours || b.Altered }

// Blocks returns the server blocks in the order in which CoreDNS reads them, including those of imported files.
func (f *File) Blocks() []Block { return slices.Clone(f.blocks) }

// Imports returns the patterns of imported files, for example "/etc/coredns/custom/*.server" at top level, and
// "/etc/coredns/custom/*.override" in a block. Snippets are not included.
func (f *File) Imports() []ImportPattern { return slices.Clone(f.imports) }

// Site returns what our blocks need to have in common with this Corefile. The Version is not set, because it is not in
// the Corefile. The error is a *Fault with the reason NoDefault or Bind.
//
// The default block is the one for "." with plain DNS. If there are several, it is the one with the kubernetes plugin.
// If there is none, it is the block with the kubernetes plugin.
func (f *File) Site() (Site, error) {
	b, found := f.defaultBlock()
	if !found {
		return Site{}, &Fault{
			Reason: NoDefault,
			Text:   "no block serves \".\" over plain DNS, and none has the kubernetes plugin, so there is no default block",
		}
	}

	site := Site{Bind: b.Bind, Port: b.plainPort()}
	if site.Port == unknownPort {
		return Site{}, &Fault{File: b.File, Line: b.Line, Reason: NoDefault, Text: "the port of the default block depends on an unknown variable"}
	}

	for _, d := range b.directives {
		switch {
		case d.name == "bind" && d.hasOptions():
			return Site{}, &Fault{File: b.File, Line: d.tokens[0].line, Reason: Bind,
				Text: "the bind of the default block excludes addresses (except), which is not supported"}
		case d.name == "prometheus" && !d.hasOptions():
			// With options, such as TLS, only one block may have the plugin, so our blocks would not get it.
			site.Prometheus = "localhost:9153" // the plugin's default
			if args := d.args(); len(args) > 0 {
				site.Prometheus = args[0]
			}
		}
	}
	return site, nil
}

// defaultBlock returns the first of the user's blocks with the highest rank.
func (f *File) defaultBlock() (best Block, found bool) {
	bestRank := 0
	for _, b := range f.blocks {
		if rank := b.defaultRank(); rank > bestRank && !b.isOursOrAltered() {
			best, bestRank = b, rank
		}
	}
	return best, bestRank > 0
}

// plainPort returns the block's port for plain DNS: that of ".", or otherwise the first known one.
func (b Block) plainPort() int {
	port := unknownPort
	for _, k := range b.Keys {
		if k.Transport != "dns" {
			continue
		}
		isRoot := k.Zone == ""
		if port == unknownPort || isRoot {
			port = k.Port
		}
	}
	return port
}

// defaultRank returns how well the block fits as default block; 0: not at all.
func (b Block) defaultRank() int {
	plain := slices.ContainsFunc(b.Keys, func(k Key) bool { return k.Transport == "dns" })
	root := slices.ContainsFunc(b.Keys, func(k Key) bool { return k.Transport == "dns" && k.Zone == "" })
	kubernetes := slices.Contains(b.Plugins, "kubernetes")
	switch {
	case !plain || slices.Contains(b.Plugins, "view"):
		return 0
	case root && kubernetes:
		return 3
	case root:
		return 2
	case kubernetes:
		return 1
	}
	return 0
}

// ClusterDomains returns the zones of all kubernetes plugins without reverse zones, usually "cluster.local".
func (f *File) ClusterDomains() []string {
	var all []string
	for _, b := range f.blocks {
		for _, domain := range b.clusterDomains() {
			if !slices.Contains(all, domain) {
				all = append(all, domain)
			}
		}
	}
	return all
}

func (b Block) clusterDomains() []string {
	var all []string
	for _, d := range b.directives {
		if d.name != "kubernetes" {
			continue
		}
		zones := d.args()
		if len(zones) == 0 { // the plugin defaults to the zones of its block
			for _, k := range b.Keys {
				zones = append(zones, k.Zone)
			}
		}
		for _, zone := range zones {
			zone = canonical(zone)
			if zone != "" && zone != "arpa" && !strings.HasSuffix(zone, ".arpa") {
				all = append(all, zone)
			}
		}
	}
	return all
}
