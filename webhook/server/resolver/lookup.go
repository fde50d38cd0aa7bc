// Package resolver follows the addresses of host names, for targets with resolve.
package resolver

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/miekg/dns"
	"golang.org/x/sync/errgroup"
)

// Answer is the result of a lookup.
type Answer struct {
	Addresses []string // canonical, of both families
	Aliases   []string // the targets of the CNAMEs that have led to them
	TTL       time.Duration
}

// Lookup asks name servers, as HOST:PORT, for the addresses of a host. It fails unless it finds one.
type Lookup func(ctx context.Context, nameServers []string, host string) (Answer, error)

const queryTimeout = 2 * time.Second

// Ask is a Lookup that uses the first server that answers, by default of those in /etc/resolv.conf. Package net would not return the TTL.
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
	for _, server := range nameServers {
		if answer, err = askServer(ctx, server, host); err == nil {
			break
		}
		err = fmt.Errorf("%s %w", server, err)
	}
	return answer, err
}

func askServer(ctx context.Context, server, host string) (Answer, error) {
	var records [2][]dns.RR
	var both errgroup.Group
	for i, typ := range []uint16{dns.TypeA, dns.TypeAAAA} {
		both.Go(func() (err error) {
			records[i], err = query(ctx, server, host, typ)
			return err
		})
	}
	if err := both.Wait(); err != nil {
		return Answer{}, err
	}
	answer := answerIn(slices.Concat(records[:]...), host)
	if len(answer.Addresses) == 0 {
		return answer, errors.New("has no address for it")
	}
	return answer, nil
}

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
		return nil, fmt.Errorf("does not answer: %w", err)
	case response.Rcode != dns.RcodeSuccess:
		return nil, errors.New("answers with " + dns.RcodeToString[response.Rcode])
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
