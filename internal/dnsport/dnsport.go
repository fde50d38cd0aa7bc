// Package dnsport opens the port of a DNS server, for TCP and UDP.
package dnsport

import (
	"context"
	"errors"
	"net"
	"syscall"
)

// maxAttempts limits how many ports Listen tries.
const maxAttempts = 10

// Listen listens on one address with both protocols. For the port 0, it finds a port that is free for both.
func Listen(ctx context.Context, address string) (net.Listener, net.PacketConn, error) {
	var lc net.ListenConfig
	for attempt := 1; ; attempt++ {
		tcp, err := lc.Listen(ctx, "tcp", address)
		if err != nil {
			return nil, nil, err
		}
		udp, err := lc.ListenPacket(ctx, "udp", tcp.Addr().String())
		if err == nil {
			return tcp, udp, nil
		}
		_ = tcp.Close() // nothing was served
		// The kernel has chosen the port without regard to UDP. A fixed port fails in each attempt.
		if !errors.Is(err, syscall.EADDRINUSE) || attempt == maxAttempts {
			return nil, nil, err
		}
	}
}
