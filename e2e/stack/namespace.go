package stack

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// namespace is a network namespace whose only connections are its veth pairs. It needs root, and is always removed with its stack.
type namespace struct {
	holder *Part  // a sleeping process that keeps the namespace alive
	ip     string // path of ip(8)
	links  int    // number of veth pairs so far
}

// vethPair connects the host to a namespace.
type vethPair struct {
	device          string // this machine's end
	outside, inside string // addresses of its ends
}

// namespace creates a network namespace that has only a loopback device.
func (s *Stack) namespace(ctx context.Context, name string) (*namespace, error) {
	unshare, err := System("unshare", "util-linux")
	if err != nil {
		return nil, err
	}
	n := &namespace{}
	if n.ip, err = System("ip", "iproute2"); err != nil {
		return nil, err
	}
	hostNamespace, err := os.Readlink("/proc/self/ns/net")
	if err != nil {
		return nil, err
	}

	// Keep the DNS lookups of programs inside the namespace.
	resolver := filepath.Join(s.Dir, name+"-resolv.conf")
	if err := os.WriteFile(resolver, []byte("nameserver 127.0.0.1\n"), 0o600); err != nil {
		return nil, err
	}
	cmd := exec.Command(unshare, "--net", "--mount", "--",
		"sh", "-c", `mount --bind "$0" /etc/resolv.conf && exec sleep infinity`, resolver)
	n.holder, err = s.Start(ctx, name, nil, cmd)
	if err != nil {
		return nil, err
	}

	err = n.holder.await(ctx, func(context.Context) error { return n.checkCreated(hostNamespace) })
	if err == nil {
		err = run(n.Command(exec.Command(n.ip, "link", "set", "lo", "up")))
	}
	if err != nil {
		n.holder.Stop()
		return nil, fmt.Errorf("network namespace (needs root): %w", err)
	}
	return n, nil
}

// checkCreated returns an error until the holder has left the host's namespace, and has reached its last command, sleep.
func (n *namespace) checkCreated(hostNamespace string) error {
	holderNamespace, err := os.Readlink(fmt.Sprintf("/proc/%d/ns/net", n.holder.PID()))
	if err != nil {
		return err
	}
	program, _ := os.ReadFile(fmt.Sprintf("/proc/%d/comm", n.holder.PID())) // an unreadable name counts as not ready
	if holderNamespace == hostNamespace || string(program) != "sleep\n" {
		return errors.New("there is no network namespace yet")
	}
	return nil
}

// linkAddresses returns the two addresses of a namespace's link 0 or 1. Each link has a /30 in 198.18.0.0/15, which is reserved for network
// tests (RFC 2544). The subnets are derived from the holder's process ID, so that concurrent namespaces do not collide.
func linkAddresses(pid, link int) (outside, inside string) {
	const (
		rangeSize  = 1 << 17        // addresses in a /15
		subnetSize = 4              // addresses in a /30
		blockSize  = 2 * subnetSize // addresses for one namespace
		blocks     = rangeSize / blockSize
	)
	subnetOffset := (pid%blocks)*blockSize + link*subnetSize
	address := func(host int) string {
		offset := subnetOffset + host // from 198.18.0.0
		return netip.AddrFrom4([4]byte{198, byte(18 + (offset >> 16)), byte(offset >> 8), byte(offset)}).String()
	}
	return address(1), address(2)
}

// connect adds a veth pair, of which a namespace can have two. name is that of the device inside the namespace.
func (n *namespace) connect(name string) (vethPair, error) {
	pid := n.holder.PID()
	letter := 'a' + n.links
	pair := vethPair{device: fmt.Sprintf("spk%d%c", pid, letter)}
	pair.outside, pair.inside = linkAddresses(pid, n.links)
	n.links++

	onHost := []string{
		fmt.Sprintf("link add %s type veth peer name %s netns %d", pair.device, name, pid),
		fmt.Sprintf("address add %s/30 dev %s", pair.outside, pair.device),
		fmt.Sprintf("link set %s up", pair.device),
	}
	for _, args := range onHost {
		if err := run(exec.Command(n.ip, strings.Fields(args)...)); err != nil {
			return pair, err
		}
	}

	inNamespace := []string{
		fmt.Sprintf("address add %s/30 dev %s", pair.inside, name),
		fmt.Sprintf("link set %s up", name),
	}
	for _, args := range inNamespace {
		if err := run(n.Command(exec.Command(n.ip, strings.Fields(args)...))); err != nil {
			return pair, err
		}
	}
	return pair, nil
}

func run(cmd *exec.Cmd) error {
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", strings.Join(cmd.Args, " "), err, out)
	}
	return nil
}

// Command wraps cmd so that it runs in the namespace.
func (n *namespace) Command(cmd *exec.Cmd) *exec.Cmd {
	args := append([]string{fmt.Sprintf("--target=%d", n.holder.PID()), "--net", "--mount", "--wd", "--", cmd.Path}, cmd.Args[1:]...)
	inside := exec.Command("nsenter", args...)
	inside.Env = cmd.Env
	return inside
}
