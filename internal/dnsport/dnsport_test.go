package dnsport

import (
	"errors"
	"net"
	"syscall"
	"testing"
)

func occupyUDP(t *testing.T) string {
	t.Helper()
	udp, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = udp.Close() })
	return udp.LocalAddr().String()
}

// About one port in sixty is taken for UDP, so without a further attempt some of the calls would fail.
func TestListenFindsAPortThatIsFreeForBoth(t *testing.T) {
	for range 500 {
		occupyUDP(t)
	}
	for range 500 {
		tcp, udp, err := Listen(t.Context(), "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		if tcp.Addr().String() != udp.LocalAddr().String() {
			t.Errorf("TCP has %s, and UDP %s", tcp.Addr(), udp.LocalAddr())
		}
		_, _ = tcp.Close(), udp.Close()
	}
}

func TestListenReportsAFixedPortThatIsTaken(t *testing.T) {
	if _, _, err := Listen(t.Context(), occupyUDP(t)); !errors.Is(err, syscall.EADDRINUSE) {
		t.Errorf("got %v, want that the address is in use", err)
	}
}
