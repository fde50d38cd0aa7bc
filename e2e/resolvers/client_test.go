package resolvers_test

import (
	"context"
	"fmt"
	"maps"
	"net"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/e2e/stack"
)

// names has addresses or a host name for each name, separated by spaces. A name without a final dot is in example.org.
type names map[string]string

func qualified(name string) string {
	if absolute, ok := strings.CutSuffix(name, "."); ok {
		return absolute
	}
	return name + ".example.org"
}

// lookUp returns an error unless getent gets exactly these addresses from a resolver.
func (n *network) lookUp(ctx context.Context, resolver, name, want string) error {
	const script = `mount --bind "$0" /etc/resolv.conf && exec getent --service=dns ahosts "$1"`
	const notFound = 2 // an exit status of getent
	cmd := exec.CommandContext(ctx, "unshare", "--mount", "sh", "-c", script, n.file("nameserver "+resolver+"\n"), qualified(name)+".")
	out, err := cmd.CombinedOutput()
	if err != nil && cmd.ProcessState.ExitCode() != notFound {
		return fmt.Errorf("getent: %w: %s", err, out)
	}
	var got []string
	for _, match := range regexp.MustCompile(`(\S+) +STREAM`).FindAllStringSubmatch(string(out), -1) {
		got = append(got, match[1])
	}
	slices.Sort(got)
	if !slices.Equal(got, slices.Sorted(strings.FieldsSeq(want))) {
		return fmt.Errorf("%s: got %d addresses %.80q, want %.80q", name, len(got), strings.Join(got, " "), want)
	}
	return nil
}

// expect looks up all names at each resolver, and does so again to see what the resolver has cached.
func (n *network) expect(want names) {
	n.Helper()
	for resolver, address := range n.resolvers {
		for _, name := range slices.Repeat(slices.Sorted(maps.Keys(want)), 2) {
			if err := n.lookUp(n.Context(), address, name, want[name]); err != nil {
				n.Errorf("%s: %v", resolver, err)
			}
		}
	}
}

// await waits until each resolver has these answers. The time is far below the TTLs of the public DNS.
func (n *network) await(want names) {
	n.Helper()
	for resolver, address := range n.resolvers {
		for name, addresses := range want {
			check := func(ctx context.Context) error { return n.lookUp(ctx, address, name, addresses) }
			if err := stack.Eventually(n.Context(), time.Minute, check); err != nil {
				n.Fatalf("%s: %v", resolver, err)
			}
		}
	}
}

// query sends one query over udp or tcp. In this namespace, the source address is the same as the server's.
func (n *network) query(protocol, server, name string, typ uint16) *dns.Msg {
	n.Helper()
	client := &dns.Client{Net: protocol, Timeout: stack.Patience}
	response, _, err := client.ExchangeContext(n.Context(), new(dns.Msg).SetQuestion(dns.Fqdn(name), typ), server)
	n.must(err)
	return response
}

// expectNoOpenResolver queries from the server's own addresses, which is how clients appear behind SNAT or a proxy in the pod.
func (n *network) expectNoOpenResolver() {
	n.Helper()
	for _, source := range []string{nameServer, "127.0.0.1", "::1"} {
		for _, protocol := range []string{"udp", "tcp"} {
			for name, typ := range map[string]uint16{"lb.example.net": dns.TypeA, ".": dns.TypeNS, "org": dns.TypeDS, "root": dns.TypeANY} {
				got := n.query(protocol, net.JoinHostPort(source, "1053"), name, typ)
				if got.Rcode != dns.RcodeRefused || len(got.Answer) > 0 {
					n.Errorf("from %s over %s, want REFUSED:\n%s", source, protocol, got)
				}
			}
		}
	}
}

// expectRotation checks that each address of a name is sometimes the first one. It bypasses the resolvers, which also rotate.
func (n *network) expectRotation(name string, count int) {
	n.Helper()
	first := map[string]bool{}
	for range 100 {
		if answer := n.query("udp", nameServer+":53", qualified(name), dns.TypeA).Answer; len(answer) > 0 {
			first[dns.Field(answer[0], 1)] = true
		}
	}
	if len(first) != count {
		n.Errorf("%s: got %v as first addresses, want %d", name, first, count)
	}
}
