package journey_test

import (
	"io"
	"net"
	"time"

	"github.com/spokedns/spokedns/e2e/stack"
)

// slowLink starts a TCP proxy that limits the client's upload rate, to simulate a busy or distant server. It returns the proxy's address.
func slowLink(s *site, server string, bytesPerSecond int) string {
	s.Helper()
	return stack.Accept(s, func(client net.Conn) { forward(client, server, bytesPerSecond) })
}

func forward(client net.Conn, server string, bytesPerSecond int) {
	defer client.Close()
	upstream, err := net.Dial("tcp", server)
	if err != nil {
		return
	}
	defer upstream.Close()
	go func() {
		_, _ = io.Copy(client, upstream)
		_ = client.Close()
	}()
	buffer := make([]byte, 16<<10)
	for {
		n, readErr := client.Read(buffer)
		_, writeErr := upstream.Write(buffer[:n])
		if readErr != nil || writeErr != nil {
			return
		}
		time.Sleep(time.Duration(n) * time.Second / time.Duration(bytesPerSecond))
	}
}
