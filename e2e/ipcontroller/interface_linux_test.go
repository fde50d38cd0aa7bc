package ipcontroller_test

import (
	"net/netip"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"github.com/spokedns/spokedns/ipcontroller/detect"
)

// After a reconnect, the router announces a new prefix without withdrawing the old one. The test runs itself again in a new network
// namespace, in which it can create interfaces.
func TestInterfacePrefersTheNewestPrefix(t *testing.T) {
	if os.Getenv("SPOKEDNS_TEST_ALONE") == "" {
		self := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
		self.Env = append(os.Environ(), "SPOKEDNS_TEST_ALONE=1")
		self.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET}
		if os.Getuid() != 0 {
			self.SysProcAttr.Cloneflags |= syscall.CLONE_NEWUSER
			self.SysProcAttr.UidMappings = []syscall.SysProcIDMap{{ContainerID: 0, HostID: os.Getuid(), Size: 1}}
			self.SysProcAttr.GidMappings = []syscall.SysProcIDMap{{ContainerID: 0, HostID: os.Getgid(), Size: 1}}
		}
		if out, err := self.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		return
	}

	ip := func(args string) {
		t.Helper()
		if out, err := exec.CommandContext(t.Context(), "ip", strings.Fields(args)...).CombinedOutput(); err != nil {
			t.Fatalf("ip %s: %v %s", args, err, out)
		}
	}
	wants := func(want string) {
		t.Helper()
		got := detect.Ask(t.Context(), &detect.Interface{Name: "wan0"}, detect.IPv6)
		if got.Err != nil || got.Addr != netip.MustParseAddr(want) {
			t.Errorf("got %v %v, want %s", got.Addr, got.Err, want)
		}
	}

	const before, after = "2606:2800:220:1::9", "2606:2800:220:2::9"
	ip("link add wan0 type veth peer name wan1")
	ip("link set wan1 up")
	ip("link set wan0 up")
	ip("-6 addr add " + before + "/64 dev wan0 valid_lft 7000 preferred_lft 3000 nodad")
	wants(before)
	ip("-6 addr add " + after + "/64 dev wan0 valid_lft 7200 preferred_lft 3600 nodad")
	wants(after)
	ip("-6 addr add 2606:2800:220:2:1::1/128 dev wan0 valid_lft 90000 preferred_lft 80000 nodad")
	wants(after) // the lowest address of a prefix, independent of the lifetimes
	ip("-6 addr add 2606:2800:220:1::53/64 dev wan0 nodad")
	wants("2606:2800:220:1::53") // configured address
}
