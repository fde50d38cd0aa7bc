package resolvers_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/internal/sleep"
)

const rootZone = `$TTL 3600
.                   SOA   root. root. 1 3600 600 86400 3600
.                   NS    root.
root.               A     ` + rootServer + `
example.org.        NS    dns-lb.example.net.
example.com.        NS    dns-lb.example.net.
dns-lb.example.net. A     ` + nameServer + `
lb.example.net.     A     198.51.100.7
lb2.example.net.    A     198.51.100.8
dual.example.net.   A     198.51.100.9
dual.example.net.   AAAA  2001:db8::9
cdn.example.net.    CNAME lb.example.net.
back.example.net.   CNAME v4.example.org.
cycle.example.net.  CNAME cycle.example.org.
$GENERATE 1-100 large.example.net. A 10.2.0.$
`

const publicZone = `$TTL 3600
@    SOA   ns hostmaster 1 3600 600 86400 3600
@    NS    ns
@    A     203.0.113.80
@    MX    10 mail.example.net.
@    TXT   "v=spf1 mx -all"
@    HTTPS 1 . ipv4hint=203.0.113.80
@    CAA   0 issue "ca.example.net"
_sip._tcp.apps     SRV   0 0 5060 sip.example.net.
s1._domainkey.apps CNAME @
ns   A     ` + publicServer + `
www  CNAME @
mail MX    10 a.example.net.
mail MX    20 b.example.net.
blog A     203.0.113.81
shop A     203.0.113.83
v4   A     203.0.113.82
v4   AAAA  2001:db8::82
`

// network is the public DNS, and resolvers that send example.org and example.com to the name server.
type network struct {
	*testing.T
	*stack.Stack
	resolvers   map[string]string // the addresses of the clients' resolvers, by name
	podResolver *stack.Part
}

func newNetwork(t *testing.T) *network {
	t.Helper()
	n := &network{T: t, Stack: stack.ForTest(t), resolvers: map[string]string{}}
	const primary = `zone %q { type primary; file %q; notify no; };`
	root := fmt.Sprintf(primary, ".", n.file(rootZone))
	n.bind("root", rootServer, root)
	n.bind("public", publicServer, root+fmt.Sprintf(primary, "example.org", n.file(publicZone)))

	hints := n.file(". 3600 NS root.\nroot. 3600 A " + rootServer + "\n")
	unbound, bind := fmt.Sprintf("root-hints: %q\n", hints), fmt.Sprintf(`zone "." { type hint; file %q; };`, hints)
	forwardingUnbound := unbound + forEachZone("forward-zone:\nname: %s\nforward-addr: %s\n")
	n.podResolver = n.unbound("pod-resolver", podResolver, forwardingUnbound)
	for i, r := range []struct {
		name, config string
		start        func(name, address, config string) *stack.Part
	}{
		{"dnsmasq", forEachZone("server=/%s/%s\nrebind-domain-ok=/%[1]s/\n"), n.dnsmasq},
		{"forwarding-unbound", forwardingUnbound, n.unbound},
		{"forwarding-bind", bind + forEachZone("zone %q { type forward; forward only; forwarders { %s; }; };"), n.bind},
		{"iterating-unbound", unbound, n.unbound},
		{"iterating-bind", bind, n.bind},
	} {
		n.resolvers[r.name] = fmt.Sprintf("10.53.0.%d", 11+i)
		r.start(r.name, n.resolvers[r.name], r.config)
	}
	return n
}

// failingServers starts two servers. For the zone, the first responds with SERVFAIL, like an expired secondary, and the second with
// REFUSED.
func (n *network) failingServers(zone string) []string {
	const expired, refusing = "10.53.0.18", "10.53.0.19"
	root := fmt.Sprintf(`zone "." { type primary; file %q; notify no; };`, n.file(rootZone))
	n.bind("expired", expired, root+fmt.Sprintf(`zone %q { type secondary; primaries { 10.53.0.20; }; };`, zone))
	n.bind("refusing", refusing, root+fmt.Sprintf(`zone %q { type primary; file %q; allow-query { none; }; };`, zone, n.file(publicZone)))
	return []string{expired, refusing}
}

// forEachZone formats each zone with the address of its name server.
func forEachZone(format string) string {
	return fmt.Sprintf(format, "example.org", nameServer) + fmt.Sprintf(format, "example.com", nameServer)
}

func (n *network) dnsmasq(name, address, config string) *stack.Part {
	config += "stop-dns-rebind\nrebind-domain-ok=/lb.example.net/\n" // its address for documentation counts as private
	config += "no-resolv\nno-hosts\nbind-interfaces\nlisten-address=" + address + "\nserver=" + rootServer + "\n"
	return n.startServer(name, address, "dnsmasq-base", "dnsmasq", "--no-daemon", "--conf-file="+n.file(config))
}

func (n *network) unbound(name, address, config string) *stack.Part {
	options := strings.Join([]string{
		"server:", "interface: " + address, "access-control: 10.0.0.0/8 allow", "do-ip6: no", "module-config: iterator",
		"qname-minimisation: yes", `username: ""`, `chroot: ""`, `pidfile: ""`, "use-syslog: no", config,
	}, "\n")
	return n.startServer(name, address, "unbound", "unbound", "-d", "-c", n.file(options))
}

func (n *network) bind(name, address, zones string) *stack.Part {
	options := fmt.Sprintf(`controls { }; options { directory %q; pid-file none; session-keyfile none; listen-on { %s; };
		dnssec-validation no; qname-minimization relaxed; max-cache-size 8m; empty-zones-enable no; };`, n.TempDir(), address)
	return n.startServer(name, address, "bind9", "named", "-4", "-g", "-n1", "-c", n.file(options+zones))
}

func (n *network) startServer(name, address, debianPackage, program string, args ...string) *stack.Part {
	n.Helper()
	path, err := stack.System(program, debianPackage)
	n.must(err)
	part, err := n.Start(n.Context(), name, responds(address, "root"), exec.Command(path, args...))
	n.must(err)
	return part
}

// responds returns a check that a server responds to a query for a name without an error.
func responds(server, name string) func(context.Context) error {
	return func(ctx context.Context) error {
		_, err := stack.Query(ctx, server+":53", name, "A")
		return err
	}
}

func (n *network) file(text string) string { return stack.TempFile(n.T, "file", []byte(text)) }

func (n *network) must(err error) {
	n.Helper()
	if err != nil {
		n.Fatal(err)
	}
}

// awaitSilence waits for a second with fewer packets than a loop of queries has.
func (n *network) awaitSilence() {
	n.Helper()
	const limit = 200
	packets := func() int {
		devices, err := os.ReadFile("/proc/net/dev")
		n.must(err)
		_, counters, _ := strings.Cut(string(devices), "lo:")
		count, err := strconv.Atoi(strings.Fields(counters)[1])
		n.must(err)
		return count
	}
	n.must(stack.Eventually(n.Context(), time.Minute, func(ctx context.Context) error {
		before := packets()
		if err := sleep.For(ctx, time.Second); err != nil {
			return err
		}
		if count := packets() - before; count > limit {
			return fmt.Errorf("there are still %d packets in a second", count)
		}
		return nil
	}))
}
