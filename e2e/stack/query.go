package stack

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/webhook/backend"
)

// Query queries the server at addr (host:port) over UDP, and again over TCP if that fails or the response is truncated. It returns the
// sorted values of the requested type, formatted by backend.Canonical. They include values behind a CNAME and, for a delegated name, those
// in the referral. NXDOMAIN and NODATA result in no values. Any response code other than NOERROR and NXDOMAIN is an error.
func Query(ctx context.Context, addr, name, typ string) ([]string, error) {
	in, err := exchange(ctx, addr, name, typ, queryTimeout)
	if err != nil {
		return nil, fmt.Errorf("query %s for %s %s: %w", addr, name, typ, err)
	}
	var values []string
	for _, rr := range records(in, name, typ) {
		values = append(values, valueOf(rr))
	}
	set, err := backend.Canonical(backend.RRset{Key: backend.Key{Name: name, Type: typ}, Values: values})
	if err != nil {
		return nil, fmt.Errorf("query %s for %s %s: %w", addr, name, typ, err)
	}
	return set.Values, nil
}

// QueryTTL is like Query, but returns the TTL of the first record of that type, or an error if there is none. It is meant for a
// server that runs, so it also waits for a busy one.
func QueryTTL(ctx context.Context, addr, name, typ string) (time.Duration, error) {
	in, err := exchange(ctx, addr, name, typ, Patience)
	if err != nil {
		return 0, fmt.Errorf("query %s for %s %s: %w", addr, name, typ, err)
	}
	if found := records(in, name, typ); len(found) > 0 {
		return time.Duration(found[0].Header().Ttl) * time.Second, nil
	}
	return 0, fmt.Errorf("query %s for %s %s: no records", addr, name, typ)
}

// Eventually calls check again and again until it returns nil. After the given time, or when ctx ends, it
// returns check's last error.
func Eventually(ctx context.Context, within time.Duration, check func(context.Context) error) error {
	return Await(ctx, within, nil, check)
}

// Await is like Eventually, but fails as soon as ended is closed: the process that is waited for has exited.
func Await(ctx context.Context, within time.Duration, ended <-chan struct{}, check func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	for {
		began := time.Now()
		err := check(ctx)
		if err == nil {
			return nil
		}
		select {
		case <-ended:
			return fmt.Errorf("the process exited: %w", err)
		case <-ctx.Done():
			return fmt.Errorf("not within %s: %w", within, err)
		case <-retryTimer(began):
		}
	}
}

// retryTimer fires when a failed check that started at began should be repeated, usually after 20 ms. Slow checks, such as those that start
// a program, wait longer to leave CPU time to the process under test.
func retryTimer(began time.Time) <-chan time.Time {
	const (
		shortestPause = 20 * time.Millisecond
		longestPause  = 500 * time.Millisecond
		pauseFactor   = 4 // times the duration of the check
	)
	pause := max(shortestPause, pauseFactor*time.Since(began))
	return time.After(min(pause, longestPause))
}

// EventuallyAnswers waits until the server at addr answers name and type with exactly the values, which
// must be in canonical form. Without values, it waits until there are no such records.
func EventuallyAnswers(ctx context.Context, addr, name, typ string, values ...string) error {
	want := slices.Sorted(slices.Values(values))
	return Eventually(ctx, Patience, func(ctx context.Context) error {
		got, err := Query(ctx, addr, name, typ)
		if err == nil && !slices.Equal(got, want) {
			err = fmt.Errorf("%s %s is %q, want %q", name, typ, got, want)
		}
		return err
	})
}

// queryTimeout is short, because tests also query servers that hang.
const queryTimeout = 5 * time.Second

func exchange(ctx context.Context, addr, name, typ string, tcpTimeout time.Duration) (*dns.Msg, error) {
	code, ok := dns.StringToType[typ]
	if !ok {
		return nil, errors.New("unknown type")
	}
	m := new(dns.Msg).SetQuestion(dns.Fqdn(name), code)
	const (
		udpSize    = 1232 // avoids IP fragmentation
		wantDNSSEC = false
	)
	m.SetEdns0(udpSize, wantDNSSEC)
	udp := &dns.Client{Timeout: 2 * time.Second}
	in, _, err := udp.ExchangeContext(ctx, m, addr)
	if err != nil || in.Truncated {
		tcp := &dns.Client{Net: "tcp", Timeout: tcpTimeout}
		in, _, err = tcp.ExchangeContext(ctx, m, addr)
	}
	if err != nil {
		return nil, err
	}
	if in.Rcode != dns.RcodeSuccess && in.Rcode != dns.RcodeNameError {
		return nil, fmt.Errorf("the answer is %s", dns.RcodeToString[in.Rcode])
	}
	return in, nil
}

// records returns the records of the type from the answer section, or from the referral if the response is one.
func records(in *dns.Msg, name, typ string) []dns.RR {
	hasOtherType := func(rr dns.RR) bool { return rr.Header().Rrtype != dns.StringToType[typ] }
	isReferral := !in.Authoritative && len(in.Answer) == 0
	if !isReferral {
		return slices.DeleteFunc(slices.Clone(in.Answer), hasOtherType)
	}
	// A referral also has records of other names, such as the addresses of name servers.
	return slices.DeleteFunc(slices.Concat(in.Ns, in.Extra), func(rr dns.RR) bool {
		return hasOtherType(rr) || !strings.EqualFold(rr.Header().Name, dns.Fqdn(name))
	})
}

// valueOf is the record's data as master-file text, and for TXT the plain bytes of the joined strings.
func valueOf(rr dns.RR) string {
	txt, ok := rr.(*dns.TXT)
	if !ok {
		return strings.TrimPrefix(rr.String(), rr.Header().String())
	}
	var b strings.Builder
	for _, s := range txt.Txt {
		b.WriteString(unescapeTXT(s))
	}
	return b.String()
}

// unescapeTXT replaces the escape sequences of a zone file by the bytes that they stand for.
func unescapeTXT(s string) string {
	var b strings.Builder
	for i := 0; i < len(s); i++ {
		switch {
		case s[i] != '\\':
			b.WriteByte(s[i])
		case i+3 < len(s) && s[i+1] >= '0' && s[i+1] <= '9': // \DDD, a byte in decimal
			hundreds, tens, ones := s[i+1]-'0', s[i+2]-'0', s[i+3]-'0'
			b.WriteByte(100*hundreds + 10*tens + ones)
			i += 3
		case i+1 < len(s): // \X, the character X itself
			b.WriteByte(s[i+1])
			i++
		}
	}
	return b.String()
}
