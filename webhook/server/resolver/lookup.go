// Package resolver follows the addresses of host names, for targets with resolve.
package resolver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/webhook/policy/tree"
)

// Answer is the result of a lookup.
type Answer struct {
	Addresses []string // canonical, of both families
	Aliases   []string // the targets of the CNAMEs that have led to them
	TTL       time.Duration
	Failures  [2]error // why the addresses of a family are unknown
}

// Lookup asks name servers, as HOST:PORT, for the addresses of a host. It fails unless it finds one.
type Lookup func(ctx context.Context, nameServers []string, host string) (Answer, error)

const queryTimeout = 2 * time.Second

// Ask is a Lookup that takes each family from the first server that answers for it, by default of those in /etc/resolv.conf.
// Package net would not return the TTL.
func Ask(ctx context.Context, nameServers []string, host string) (answer Answer, err error) {
	if len(nameServers) == 0 {
		system, err := dns.ClientConfigFromFile("/etc/resolv.conf")
		if err != nil {
			return answer, fmt.Errorf("%w; set nameServers", err)
		}
		for _, server := range system.Servers {
			nameServers = append(nameServers, net.JoinHostPort(server, system.Port))
		}
	}
	err = errors.New("/etc/resolv.conf has no name server; set nameServers")
	var families [2]Answer
	failures := [2]error{err, err}
	for _, server := range nameServers {
		found, failed := askServer(ctx, server, host)
		if len(found[tree.IPv4].Addresses)+len(found[tree.IPv6].Addresses) == 0 { // it may block the name, or have another view of it
			err = cmp.Or(failed[tree.IPv4], failed[tree.IPv6], fmt.Errorf("%s has no address for it", server))
			continue
		}
		for i := range families {
			if failures[i] != nil {
				families[i], failures[i] = found[i], failed[i]
			}
			if errors.Is(failures[i], errNoSuchName) { // the other family shows that the name exists
				failures[i] = nil
			}
		}
		if failures == [2]error{} {
			break
		}
	}
	v4, v6 := families[tree.IPv4], families[tree.IPv6]
	answer = Answer{Addresses: slices.Concat(v4.Addresses, v6.Addresses), TTL: min(v4.TTL, v6.TTL), Failures: failures}
	if len(answer.Addresses) == 0 {
		return Answer{}, err
	}
	answer.Aliases = slices.Compact(slices.Sorted(slices.Values(slices.Concat(v4.Aliases, v6.Aliases))))
	return answer, nil
}

// askServer asks one server for each address family.
func askServer(ctx context.Context, server, host string) (found [2]Answer, failed [2]error) {
	var both sync.WaitGroup
	for i, typ := range [...]uint16{tree.IPv4: dns.TypeA, tree.IPv6: dns.TypeAAAA} {
		both.Go(func() {
			var records []dns.RR
			records, failed[i] = query(ctx, server, host, typ)
			found[i] = answerIn(records, host)
		})
	}
	both.Wait()
	if v6 := &found[tree.IPv6]; len(v6.Addresses) > 0 {
		v6.Addresses, failed[tree.IPv6] = withoutInvented(ctx, server, v6.Addresses, found[tree.IPv4].Addresses)
	}
	return found, failed
}

var errNoSuchName, errRefused = errors.New("answers with NXDOMAIN"), errors.New("answers with REFUSED")

func query(ctx context.Context, server, host string, typ uint16) ([]dns.RR, error) {
	const udpSize = 1232
	question := new(dns.Msg).SetQuestion(dns.Fqdn(host), typ).SetEdns0(udpSize, false)
	response, _, err := (&dns.Client{Timeout: queryTimeout}).ExchangeContext(ctx, question, server)
	if response != nil && response.Truncated {
		response, _, err = (&dns.Client{Timeout: queryTimeout, Net: "tcp"}).ExchangeContext(ctx, question, server)
	}
	if failed, isNetwork := errors.AsType[*net.OpError](err); isNetwork {
		err = failed.Err // the local port would make each error a new one
	}
	switch {
	case err != nil:
		return nil, fmt.Errorf("%s does not answer: %w", server, err)
	case response.Rcode == dns.RcodeNameError:
		return nil, fmt.Errorf("%s %w", server, errNoSuchName)
	case response.Rcode == dns.RcodeRefused:
		return nil, fmt.Errorf("%s %w", server, errRefused)
	case response.Rcode != dns.RcodeSuccess:
		return nil, errors.New(server + " answers with " + dns.RcodeToString[response.Rcode])
	}
	return response.Answer, nil
}

// answerIn returns the addresses of a host and of its aliases. It ignores the records of other names.
func answerIn(records []dns.RR, host string) Answer {
	canonical := func(name string) string { return strings.TrimSuffix(strings.ToLower(name), ".") }
	answer, names := Answer{TTL: longestInterval}, []string{host}
	for i := 0; i < len(names); i++ {
		for _, record := range records {
			if canonical(record.Header().Name) != names[i] {
				continue
			}
			switch r := record.(type) {
			case *dns.A:
				answer.Addresses = append(answer.Addresses, r.A.String())
			case *dns.AAAA:
				answer.Addresses = append(answer.Addresses, r.AAAA.String())
			case *dns.CNAME:
				if alias := canonical(r.Target); !slices.Contains(names, alias) {
					names = append(names, alias)
				}
			}
			answer.TTL = min(answer.TTL, time.Duration(record.Header().Ttl)*time.Second)
		}
	}
	answer.Aliases = names[1:]
	answer.Addresses = slices.DeleteFunc(answer.Addresses, func(text string) bool { return !net.ParseIP(text).IsGlobalUnicast() })
	return answer
}
