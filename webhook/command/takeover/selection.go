package takeover

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/idn"
	"github.com/spokedns/spokedns/internal/pattern"
	"github.com/spokedns/spokedns/webhook/policy"
)

// selection contains the names and patterns to which the user limits the command. The zero selection has all names.
type selection struct {
	texts    []string          // as the user has typed them
	patterns []pattern.Pattern // one for each text
}

// parseSelection parses the arguments of the command.
func parseSelection(texts []string) (selection, error) {
	s := selection{texts: texts}
	for _, text := range texts {
		ascii, idnErr := idn.ASCII(text)
		hosts, err := policy.ParseHosts(ascii)
		isURLOrObject := strings.ContainsAny(text, ":/") && !strings.Contains(text, ".in-addr.arpa") // RFC 2317 has names with a slash
		if idnErr != nil || err != nil || isURLOrObject {
			return selection{}, fmt.Errorf("name %q: must be one host name, in which * matches any characters, "+
				"such as shop.example.org or '*.shop.example.org'", text)
		}
		s.patterns = append(s.patterns, hosts)
	}
	return s, nil
}

func (s selection) isAll() bool { return len(s.patterns) == 0 }

func (s selection) has(host string) bool { return s.isAll() || pattern.Any(s.patterns, host) }

// checkSelection prints the arguments whose names need no takeover. It returns an error for those that match nothing, because they are
// probably misspelt, and the user would assume that their records have an owner now.
func (t *takeover) checkSelection(p *proposal, opts *flags, stdout io.Writer) error {
	if t.selected.isAll() {
		return nil
	}
	published, err := t.publishedHosts()
	if err != nil {
		return err
	}
	whyUnchanged := "external-dns owns it already, or it does not exist in DNS yet"
	if opts.SkipUnowned {
		whyUnchanged = fmt.Sprintf("owner %q has no record that needs it", t.fromOwner)
	}

	proposed := p.hosts()
	var unmatched []error
	for i, hosts := range t.selected.patterns {
		switch text := t.selected.texts[i]; {
		case slices.ContainsFunc(proposed, hosts.Match):
		case slices.ContainsFunc(published, hosts.Match):
			fmt.Fprintf(stdout, "%s needs no takeover: %s.\n", text, whyUnchanged)
		default:
			unmatched = append(unmatched, fmt.Errorf("%q matches no name that is requested here and that a view publishes", text))
		}
	}
	if len(unmatched) > 0 {
		return fmt.Errorf("nothing was written: %w. `spokedns list` shows all names", errors.Join(unmatched...))
	}
	return nil
}

// publishedHosts returns the hosts that external-dns requests in any view.
func (t *takeover) publishedHosts() (hosts []string, _ error) {
	statesByView, err := t.Names(nil) // nil adds no hosts from the initial zones
	for _, names := range statesByView {
		for _, n := range names {
			if requested(n.State) {
				hosts = append(hosts, n.Host)
			}
		}
	}
	return hosts, err
}

// hosts returns the hosts that the proposal changes, or leaves with a reason.
func (p *proposal) hosts() (hosts []string) {
	for _, n := range p.names {
		hosts = append(hosts, n.Host)
	}
	for _, zone := range p.shared {
		for _, r := range zone.removals {
			hosts = append(hosts, r.Host)
		}
	}
	for _, d := range p.deletions {
		for _, c := range d.changes {
			hosts = append(hosts, c.Unit)
		}
	}
	return hosts
}
