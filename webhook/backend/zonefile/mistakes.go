package zonefile

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/internal/secret"
	"github.com/spokedns/spokedns/internal/zonetext"
)

// maxQuoted is how many bytes of a word an error contains.
const maxQuoted = 100

// firstNameMistake finds a name that a DNS server reads differently than its author intended. Such a mistake is only reported to explain
// why a file has no SOA record of its zone. A file with that record is read as the server reads it.
func (z *zone) firstNameMistake(records []record) error {
	var current originDirective
	lineNumber := 1
	for _, r := range records {
		for line := range strings.Lines(r.before) {
			if name, ok := parseOrigin(line); ok {
				current = originDirective{name: name, line: lineNumber, lacksDot: zonetext.LacksDot(name, z.name)}
			}
			lineNumber++
		}

		// In the zone example.org, "$ORIGIN example.org" without a dot means example.org.example.org.
		doubled := current.name + "." + z.name
		if current.lacksDot && dns.IsSubDomain(dns.Fqdn(doubled), r.Header().Name) {
			return fmt.Errorf("%w: %s:%d: $ORIGIN %s has no trailing dot, so it means %s: add the dot",
				errContent, z.path, current.line, current.name, doubled)
		}
		if name := r.writtenName(); zonetext.EndsWithAt(name) {
			return fmt.Errorf("%w: %s:%d: %s: @ only means the origin if it is the whole name: remove the .@",
				errContent, z.path, lineNumber, secret.Clipped(name, maxQuoted))
		}
		lineNumber += strings.Count(r.text, "\n")
	}
	return nil
}

// originDirective is a line with $ORIGIN.
type originDirective struct {
	name     string
	line     int
	lacksDot bool // the trailing dot seems to be forgotten
}

// parseOrigin returns the name in a line such as "$ORIGIN example.org. ; comment".
func parseOrigin(line string) (name string, ok bool) {
	line, _, _ = strings.Cut(line, ";")
	words := strings.Fields(line)
	if len(words) < 2 || !strings.EqualFold(words[0], "$ORIGIN") {
		return "", false
	}
	return words[1], true
}

// badAddress matches the parser's error about the value of an A or AAAA record.
var badAddress = regexp.MustCompile(`dns: bad (A|AAAA) A+: "(.*)" at line: (\d+):\d+$`)

// explain returns the cause of a parser's error in terms of the file, if it is known.
func (z *zone) explain(err error, text string) error {
	if yamlErr := zonetext.CheckYAML(z.path, text); yamlErr != nil {
		return fmt.Errorf("%w: %w", errContent, yamlErr)
	}
	if found := badAddress.FindStringSubmatch(err.Error()); found != nil {
		typ, value, line := found[1], found[2], found[3]
		mistake := cmp.Or(zonetext.HostAsAddress(dns.StringToType[typ], value), "is not a valid address for an "+typ+" record")
		return fmt.Errorf("%w: %s:%s: %q %s", errContent, z.path, line, secret.Clipped(value, maxQuoted), mistake)
	}
	if strings.Contains(err.Error(), "$INCLUDE") {
		return fmt.Errorf("%w; the whole zone must be in one file, because no other is read or written", err)
	}
	return err
}
