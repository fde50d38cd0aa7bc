package journey_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/e2e/stack"
)

// server is a DNS server that a test queries.
type server struct {
	*site
	addr string
}

// answers waits until the server answers for the host with exactly these values; with none, until there
// are no such records.
func (v server) answers(host, typ string, values ...string) {
	v.Helper()
	v.must(stack.Eventually(v.ctx, waitTimeout, func(ctx context.Context) error { return v.compare(ctx, host, typ, values) }))
}

// answersNow checks that the server answers with exactly these values now.
func (v server) answersNow(host, typ string, values ...string) {
	v.Helper()
	if err := v.compare(v.ctx, host, typ, values); err != nil {
		v.Error(err)
	}
}

// awaitNoRecords waits until the host has no records of the type.
func (v server) awaitNoRecords(host, typ string) {
	v.Helper()
	v.answers(host, typ)
}

// checkNoRecords checks that the host has no records of the type now.
func (v server) checkNoRecords(host, typ string) {
	v.Helper()
	v.answersNow(host, typ)
}

// compare is nil when the server answers with exactly these values.
func (v server) compare(ctx context.Context, host, typ string, values []string) error {
	query := stack.Query
	if typ == "CNAME" {
		query = aliasOf
	}
	got, err := query(ctx, v.addr, v.name(host), typ)
	if want := slices.Sorted(slices.Values(values)); err == nil && !slices.Equal(got, want) {
		err = fmt.Errorf("%s %s is %q, want %q", v.name(host), typ, got, want)
	}
	return err
}

// aliasOf reads the CNAME of a name from the answer to an A query, as clients do. CoreDNS's etcd plugin does not answer CNAME queries.
func aliasOf(ctx context.Context, addr, name, _ string) ([]string, error) {
	query := new(dns.Msg).SetQuestion(dns.Fqdn(name), dns.TypeA)
	in, _, err := (&dns.Client{}).ExchangeContext(ctx, query, addr)
	if err != nil {
		return nil, err
	}
	var targets []string
	for _, rr := range in.Answer {
		if alias, ok := rr.(*dns.CNAME); ok && alias.Hdr.Name == dns.Fqdn(name) {
			targets = append(targets, strings.TrimSuffix(alias.Target, "."))
		}
	}
	return targets, nil
}

// checkTTL checks the TTL of the answer.
func (v server) checkTTL(host, typ, want string) {
	v.Helper()
	ttl, err := stack.QueryTTL(v.ctx, v.addr, v.name(host), typ)
	v.must(err)
	if d, err := time.ParseDuration(want); err != nil || ttl != d {
		v.Errorf("the TTL of %s %s is %s, want %s", v.name(host), typ, ttl, want)
	}
}
