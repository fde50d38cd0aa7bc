package cluster

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"os/exec"
	"strings"

	"github.com/spokedns/spokedns/e2e/stack"
)

const linkPrefix = "spokedns"

// connectToHost connects the machine and the node by a veth pair with the addresses
// 10.213.N.1, ours, and 10.213.N.2, the node's. The device's name contains N, so that clusters started at
// the same time, by whatever process, never get the same addresses.
//
// Nothing else can be reached from the node: there is no route, whatever the machine would forward.
func (n *node) connectToHost(ctx context.Context, services netip.Prefix) (host, inside netip.Addr, err error) {
	link, number, err := n.createLink(ctx)
	if err != nil {
		return host, inside, err
	}
	n.Link = link
	host = netip.AddrFrom4([4]byte{10, 213, number, 1})
	inside = netip.AddrFrom4([4]byte{10, 213, number, 2})
	err = errors.Join(
		n.record(), // saves n.Link, so that another process can remove the device
		ipOnHost(ctx, "addr", "add", host.String()+"/30", "dev", link),
		ipOnHost(ctx, "link", "set", link, "up"),
		n.ipInNode(ctx, "addr", "add", inside.String()+"/30", "dev", "eth0"),
		n.ipInNode(ctx, "link", "set", "eth0", "up"),
		// The kernel needs a route before kube-proxy's rules change the destination. The gateway is never used.
		n.ipInNode(ctx, "route", "add", services.String(), "via", host.String()),
		n.ipInNode(ctx, "route", "add", "unreachable", "default"))
	return host, inside, err
}

// createLink creates the veth pair, and returns the name of the machine's end and the number in that name. It tries each number once,
// starting at a random one, until a name is free.
func (n *node) createLink(ctx context.Context) (link string, number byte, err error) {
	const subnets = 250
	first := rand.IntN(subnets)
	for i := range subnets {
		number = byte((first+i)%subnets + 1)
		link = fmt.Sprintf("%s%d", linkPrefix, number)
		err = ipOnHost(ctx, "link", "add", link, "type", "veth", "peer", "name", "eth0", "netns", fmt.Sprint(n.PID))
		isTaken := err != nil && strings.Contains(err.Error(), "File exists")
		if !isTaken {
			return link, number, err
		}
	}
	return "", 0, errors.New("every network device from " + linkPrefix + "1 to " +
		linkPrefix + "250 is taken: too many clusters, or left-overs (ip link)")
}

// ipOnHost runs ip(8) on the machine.
func ipOnHost(ctx context.Context, args ...string) error {
	return run(ctx, append([]string{"ip"}, args...))
}

// ipInNode runs ip(8) in the node's network, but with the machine's process ids.
func (n *node) ipInNode(ctx context.Context, args ...string) error {
	return run(ctx, append([]string{"nsenter", "--target", fmt.Sprint(n.PID), "--net", "--", "ip"}, args...))
}

func run(ctx context.Context, argv []string) error {
	program, err := stack.System(argv[0], argv[0])
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, program, argv[1:]...)
	cmd.Env = []string{"PATH=" + nodePath}
	if _, err := output(cmd); err != nil {
		return fmt.Errorf("%s: %w", strings.Join(argv, " "), err)
	}
	return nil
}

// removeLink removes the machine's end of the veth pair. The kernel also removes it some time after the node's last process exits, so it
// may be gone already.
func removeLink(link string) error {
	err := ipOnHost(context.Background(), "link", "del", link)
	if err == nil {
		return nil
	}
	alreadyGone := strings.Contains(err.Error(), "Cannot find device") || strings.Contains(err.Error(), "No such device")
	if alreadyGone {
		return nil
	}
	return err
}
