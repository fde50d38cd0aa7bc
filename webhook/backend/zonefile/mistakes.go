package zonefile

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/internal/zonetext"
	"github.com/spokedns/spokedns/program/secret"
)

// maxQuoted is how many bytes of a word an error contains.
const maxQuoted = 100

// nameChecker finds names that a DNS server reads differently than their author intended. Such a mistake is only reported to explain why a
// file has no SOA record of its zone. A file with that record is read as the server reads it.
type nameChecker struct {
	*zone
	line       int    // the number of lines that were checked
	origin     string // the current $ORIGIN if it seems to lack its trailing dot
	originLine int
}

// check must be called for each record of the file, in order.
func (c *nameChecker) check(r record) error {
	for line := range strings.Lines(r.before) {
		c.line++
		line, _, _ = strings.Cut(line, ";")
		if words := strings.Fields(line); len(words) > 1 && strings.EqualFold(words[0], "$ORIGIN") {
			c.origin = ""
			c.originLine = c.line
			if zonetext.LacksDot(words[1], c.name) {
				c.origin = words[1]
			}
		}
	}

	if doubled := c.origin + "." + c.name; c.origin != "" && dns.IsSubDomain(dns.Fqdn(doubled), r.Header().Name) {
		return fmt.Errorf("%w: %s:%d: $ORIGIN %s has no trailing dot, so it means %s: add the dot",
			errContent, c.path, c.originLine, c.origin, doubled)
	}
	if name := r.writtenName(); zonetext.EndsWithAt(name) {
		return fmt.Errorf("%w: %s:%d: %s: @ only means the origin if it is the whole name: remove the .@",
			errContent, c.path, c.line+1, secret.Clipped(name, maxQuoted))
	}
	c.line += strings.Count(r.text, "\n")
	return nil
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
