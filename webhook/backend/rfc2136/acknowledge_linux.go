package rfc2136

import (
	"crypto/tls"
	"net"
	"syscall"
)

// acknowledge makes TCP confirm the received data now, and not up to 40 ms later. PowerDNS waits for that before it sends the next small
// message of a transfer.
func acknowledge(conn net.Conn) {
	if encrypted, ok := conn.(*tls.Conn); ok {
		conn = encrypted.NetConn()
	}
	socket, ok := conn.(syscall.Conn)
	if !ok {
		return
	}
	if raw, err := socket.SyscallConn(); err == nil { // after an error, the transfer is only slower
		_ = raw.Control(func(fd uintptr) { _ = syscall.SetsockoptInt(int(fd), syscall.IPPROTO_TCP, syscall.TCP_QUICKACK, 1) })
	}
}
