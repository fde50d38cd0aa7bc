package corefile

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"
)

// directive is a directive of a server block, with its options in braces.
type directive struct {
	name   string
	tokens []token // starts with the name. Variables are replaced where CoreDNS replaces them
}

// server is a server block, as CoreDNS's parser returns it.
type server struct {
	keys       []string // its addresses, such as example.org:53
	first      token    // the first address
	last       token    // the closing brace, or the last token if there are no braces
	braces     bool     // it has an opening and a closing brace
	directives []directive
}

// hasBracesInOneFile reports whether the block has braces and is completely in one file.
func (s server) hasBracesInOneFile() bool {
	return s.braces && !s.first.fromSnippet && !s.last.fromSnippet && s.first.file == s.last.file
}

// args returns the words between the name of the directive and its opening brace.
func (d directive) args() []string { return d.line().Words[1:] }

func (d directive) hasOptions() bool { return len(d.line().Inner) > 0 }

// line returns the directive with its options.
func (d directive) line() Line {
	lines, _ := nest(d.tokens, insideBlock)
	return lines[0]
}

// parser works like CoreDNS's parser (github.com/coredns/caddy/caddyfile), including its peculiarities. For example, an
// import replaces its two words by the imported text, and whether a word starts a line depends on the word that was
// read before it. Unlike CoreDNS's parser, it gets files and variables as values, records the position of every token,
// and ignores imports of unknown files.
type parser struct {
	process  Process
	previous token   // the last token that was read
	rest     []token // the current token and those after it

	snippets     map[string]snippet
	imports      []ImportPattern
	known        bool     // all variables and imported files were known
	importCount  int      // number of executed imports
	copiedTokens int      // number of tokens that were copied for them
	servers      []server // the blocks that have been read
	block        server   // the block that is being read
	broken       *Fault   // CoreDNS accepts the file, but blocks cannot be added safely; see readContents
}

// Limits for recursive imports. The Corefile of a cluster has a few hundred tokens.
const (
	maxImports    = 1000
	maxImportWork = 4_000_000
)

// snippet is a named part of a Corefile that can be imported.
type snippet struct {
	name token
	body []token
}

func (p *parser) parse() error {
	for len(p.rest) > 0 {
		p.block = server{first: p.rest[0]}
		if err := p.readAddresses(); err != nil {
			return err
		}
		name, isSnippet := snippetName(p.block.keys)
		var err error
		switch {
		case len(p.rest) == 0: // a file can end after the addresses
		case isSnippet:
			err = p.readSnippet(name)
		default:
			err = p.readContents()
		}
		if err != nil {
			return err
		}
		if len(p.block.keys) > 0 {
			p.servers = append(p.servers, p.block)
		}
	}
	return nil
}

// readAddresses reads the addresses of a server block, up to the opening brace or the first directive.
func (p *parser) readAddresses() error {
	afterComma := false
	for len(p.rest) > 0 {
		text := p.expand(p.rest[0].text)
		if text == "import" && p.startsLine() {
			if err := p.doImport(atTopLevel); err != nil {
				return err
			}
			continue
		}
		if text == "{" {
			if afterComma {
				return faultAt(p.rest[0], Syntax, "expected another address but had %q: check for an extra comma", text)
			}
			return nil
		}

		t := p.read()
		if text != "" { // an empty word, for example from an empty variable, is no address
			if len(p.block.keys) == 0 {
				p.block.first = t
			}
			p.block.last = t
			text, afterComma = strings.CutSuffix(text, ",")
			if text == "{" || text == "}" {
				p.broken = faultAt(t, Syntax, "%q is at a place where a zone is expected, and CoreDNS reads it as one", text)
			}
			p.block.keys = append(p.block.keys, text)
		}
		if len(p.rest) > 0 && !afterComma && p.startsLine() {
			return nil
		}
	}
	if afterComma {
		return faultAt(p.previous, Syntax, "the file ends after a comma, where another address is expected")
	}
	return nil
}

func snippetName(keys []string) (string, bool) {
	if len(keys) != 1 || !strings.HasPrefix(keys[0], "(") || !strings.HasSuffix(keys[0], ")") {
		return "", false
	}
	return strings.TrimSuffix(keys[0][1:], ")"), true
}

func (p *parser) readSnippet(name string) error {
	opening := p.rest[0]
	if first, declared := p.snippets[name]; declared {
		return faultAt(opening, Syntax, "snippet %q is declared at %s already", name, position(first.name.file, first.name.line))
	}
	if opening.text != "{" {
		return faultAt(opening, Syntax, "unexpected %q after the name of snippet %q: must be {", opening.text, name)
	}
	p.read()

	body, closed := p.readToClosingBrace()
	if !closed {
		return faultAt(p.previous, Syntax, "the braces of snippet %q are not closed", name)
	}
	if err := p.checkSelfImport(name, body); err != nil {
		return err
	}
	p.snippets[name] = snippet{p.block.first, body}
	p.block.keys = nil // so that it is not added as a server block
	return nil
}

// readToClosingBrace returns the tokens between the opening brace that was just read and its closing brace.
func (p *parser) readToClosingBrace() (body []token, closed bool) {
	body = []token{}
	depth := 1
	for len(p.rest) > 0 {
		t := p.read()
		switch t.text {
		case "{":
			depth++
		case "}":
			depth--
		}
		if depth == 0 {
			return body, true
		}
		body = append(body, t)
	}
	return nil, false
}

func (p *parser) checkSelfImport(name string, body []token) error {
	for i := range len(body) - 1 {
		startsLine := i == 0 || body[i-1].file != body[i].file || body[i-1].line != body[i].line
		if body[i].text == "import" && startsLine && p.expand(body[i+1].text) == name {
			return faultAt(body[i], Import, "snippet %q imports itself", name)
		}
	}
	return nil
}

// readContents reads the directives of a server block, and its braces.
func (p *parser) readContents() error {
	opening := p.rest[0]
	braces := opening.text == "{" // braces are optional if the file has only one server block
	if braces {
		p.read()
	}
	closed := false
	for len(p.rest) > 0 && !closed {
		var err error
		switch p.rest[0].text {
		case "}":
			closed = true
			p.read()
		case "import":
			err = p.doImport(insideBlock)
		default:
			err = p.readDirective()
		}
		if err != nil {
			return err
		}
	}

	p.block.last = p.previous
	p.block.braces = braces && closed
	if braces && !closed {
		fault := faultAt(
			p.previous, Syntax, "the block of line %d is not closed: the file ends after %q, and must have a } there", p.block.first.line,
			p.previous.text,
		)
		if p.previous.text != "}" {
			return fault
		}
		// CoreDNS only checks the last word, so it accepts the closing brace of an option as that of the block.
		p.broken = fault
	}
	if p.block.isPartlyImported(opening) {
		p.broken = faultAt(opening, Syntax, "one half of this block is imported and the other half is here, so it is unclear what belongs to it")
	}
	return nil
}

// isPartlyImported reports whether the parts of the block come from different places. opening is the token after its addresses.
func (s server) isPartlyImported(opening token) bool {
	if s.braces {
		bracesAreApart := s.last.fromSnippet != opening.fromSnippet || s.last.file != opening.file
		addressIsApart := s.first.fromSnippet != opening.fromSnippet
		if bracesAreApart || addressIsApart {
			return true
		}
	}
	if !s.first.fromSnippet {
		return false
	}
	// A block that begins in a snippet must not continue outside of snippets.
	isOutsideSnippet := func(d directive) bool { return !d.tokens[0].fromSnippet }
	return !s.last.fromSnippet || slices.ContainsFunc(s.directives, isOutsideSnippet)
}

// readDirective reads a directive up to the end of its line, or up to the brace that closes its options.
func (p *parser) readDirective() error {
	first := p.read()
	d := directive{name: p.expand(first.text), tokens: []token{first}}
	if d.name == "{" {
		p.broken = faultAt(first, Syntax, "there is a { where a directive is expected")
	}

	openBraces := 0
	for len(p.rest) > 0 {
		text := p.rest[0].text
		switch {
		case text == "{":
			openBraces++
		case p.startsLine() && openBraces == 0:
			p.block.directives = append(p.block.directives, d)
			return nil
		case text == "}" && openBraces > 0:
			openBraces--
		case text == "}":
			return faultAt(p.rest[0], Syntax, "unexpected }: no brace is open on this line")
		case text == "import" && p.startsLine():
			if err := p.doImport(insideBlock); err != nil {
				return err
			}
			continue
		}
		p.read()
		// The token is expanded in place, so that line breaks in the value of a variable count for startsLine.
		p.previous.text = p.expand(p.previous.text)
		d.tokens = append(d.tokens, p.previous)
	}
	if openBraces > 0 {
		return faultAt(p.previous, Syntax, "the file ends inside the braces of %q on line %d", d.name, first.line)
	}
	p.block.directives = append(p.block.directives, d)
	return nil
}

// doImport replaces an import directive by the imported tokens.
func (p *parser) doImport(topLevel bool) error {
	arg, pattern, err := p.importArgument()
	if err != nil {
		return err
	}
	imported, err := p.importedTokens(arg, pattern, topLevel)
	if err != nil {
		return err
	}

	p.importCount++
	p.copiedTokens += len(p.rest) + len(imported)
	if p.copiedTokens > maxImportWork || p.importCount > maxImports {
		return faultAt(arg, Import, "import %s: the imports grow without end", pattern)
	}
	p.rest = slices.Concat(imported, p.rest[2:]) // without the word import and its argument
	return nil
}

// importArgument returns the only argument of the current import directive, and its text with variables replaced.
func (p *parser) importArgument() (token, string, error) {
	// Like CoreDNS, this requires equal line numbers. startsLine also accepts a lower one, which tokens of a snippet can have.
	hasArgument := func(i int) bool {
		if i >= len(p.rest) {
			return false
		}
		last, t := p.rest[i-1], p.rest[i]
		return last.file == t.file && last.line+last.lineBreaks() == t.line
	}
	if !hasArgument(1) {
		return token{}, "", faultAt(p.rest[0], Import, "import needs a file, a pattern or the name of a snippet")
	}
	arg := p.rest[1]
	pattern := p.expand(arg.text)
	if pattern == "" {
		return token{}, "", faultAt(arg, Import, "import of an empty path")
	}
	if hasArgument(2) {
		return token{}, "", faultAt(
			p.rest[2], Import, "import takes one argument, a path, a pattern or the name of a snippet; %q is not allowed", p.rest[2].text,
		)
	}
	return arg, pattern, nil
}

// importedTokens returns the snippet that the pattern names, or otherwise the matching files.
func (p *parser) importedTokens(arg token, pattern string, topLevel bool) ([]token, error) {
	declared, isSnippet := p.snippets[pattern]
	if !isSnippet {
		return p.files(arg, pattern, topLevel)
	}
	imported := slices.Clone(declared.body)
	for i := range imported {
		imported[i].fromSnippet = true
	}
	return imported, nil
}

// files returns the tokens of the files that match the pattern.
func (p *parser) files(arg token, pattern string, topLevel bool) ([]token, error) {
	if !path.IsAbs(pattern) {
		from := cmp.Or(arg.file, p.process.path())
		pattern = path.Join(path.Dir(from), pattern)
	}
	repeatsWildcard := strings.Count(pattern, "*") > 1 || strings.Count(pattern, "?") > 1
	hasCharacterClass := strings.Contains(pattern, "[") && strings.Contains(pattern, "]")
	if repeatsWildcard || hasCharacterClass {
		return nil, faultAt(arg, Import, "import %s: CoreDNS takes one wildcard (*) in a pattern, not more", pattern)
	}
	if _, err := path.Match(pattern, ""); err != nil {
		return nil, faultAt(arg, Import, "import %s: not a pattern", pattern)
	}

	p.imports = append(p.imports, ImportPattern{Pattern: pattern, TopLevel: topLevel, File: arg.file, Line: arg.line})
	if p.process.Imports == nil { // the files are unknown, so the import is ignored
		p.known = false
		return nil, nil
	}
	matches := matching(p.process.Imports, pattern)
	if len(matches) == 0 && !strings.ContainsAny(pattern, "*?[]") {
		return nil, faultAt(arg, Import, "import %s: there is no such file; CoreDNS does not start", pattern)
	}
	var all []token
	for _, name := range matches {
		all = append(all, lex(name, p.process.Imports[name])...)
	}
	return all, nil
}

// matching returns the names of the files that match the pattern, sorted by directory like the results of a glob.
func matching(files map[string][]byte, pattern string) []string {
	var names []string
	for name := range files {
		if ok, err := path.Match(pattern, name); ok && err == nil {
			names = append(names, name)
		}
	}
	slices.SortFunc(names, func(a, b string) int { return slices.Compare(strings.Split(a, "/"), strings.Split(b, "/")) })
	return names
}

func (p *parser) read() token {
	p.previous, p.rest = p.rest[0], p.rest[1:]
	return p.previous
}

// startsLine reports whether the current token starts a line.
func (p *parser) startsLine() bool { return !p.rest[0].follows(p.previous) }

func faultAt(t token, r Reason, format string, args ...any) *Fault {
	return &Fault{File: t.file, Line: t.line, Reason: r, Text: fmt.Sprintf(format, args...)}
}
