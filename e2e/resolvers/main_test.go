// Package resolvers_test puts the cluster's own name server and the central DNS behind Debian's dnsmasq, unbound and BIND, and looks up
// names with the C library. The tests run one after another, in a network namespace that has only a loopback device.
package resolvers_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
)

// The addresses in the network namespace.
const (
	rootServer   = "10.53.0.1" // has example.net, and delegates the zones to nameServer
	publicServer = "10.53.0.2" // has the public records of example.org
	podResolver  = "10.53.0.3" // is in /etc/resolv.conf
	nameServer   = "10.53.0.4" // the Service of the server under test
)

// setUpNamespace is a script that ends by running its arguments. The C library only queries for AAAA if the host has an IPv6 address.
const setUpNamespace = `
PATH=$PATH:/usr/sbin:/sbin
ip link set lo up
for i in $(seq 20); do ip address add 10.53.0.$i/32 dev lo; done
ip address add fd53::1/128 dev lo
for protocol in udp tcp; do
  iptables -t nat -A OUTPUT -d ` + nameServer + ` -p $protocol --dport 53 -j DNAT --to-destination :1053
done
file=$(mktemp)
echo nameserver ` + podResolver + ` >"$file"
mount --bind "$file" /etc/resolv.conf
trap 'rm "$file"' EXIT
"$@"`

// webhookVariable has the path of the webhook's program. It is only set in the namespace.
const webhookVariable = "RESOLVERS_TEST_WEBHOOK"

func TestMain(m *testing.M) {
	if os.Getenv(webhookVariable) != "" {
		m.Run()
		return
	}
	if err := runInNamespace(context.Background()); err != nil {
		fmt.Fprintln(os.Stderr, "tests in a network namespace (needs root):", err)
		os.Exit(1) //nolint:forbidigo // TestMain is the main function of the tests
	}
}

func runInNamespace(ctx context.Context) error {
	webhook, err := stack.Program(ctx, "webhook") // the build may need the network
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, "sh", append([]string{"-ec", setUpNamespace, "sh"}, os.Args...)...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNET | syscall.CLONE_NEWNS}
	cmd.Env = append(os.Environ(), webhookVariable+"="+webhook)
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	return cmd.Run()
}
