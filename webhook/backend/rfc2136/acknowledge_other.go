//go:build !linux

package rfc2136

import "net"

// acknowledge does nothing, because only Linux has the socket option.
func acknowledge(net.Conn) {}
