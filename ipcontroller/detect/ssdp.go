package detect

import (
	"bufio"
	"bytes"
	"context"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"time"
)

// search finds an Internet Gateway Device with SSDP (UPnP Device Architecture, section 1.3), and returns the URL of its description.
// address is the multicast group or a router. Any machine can respond to the group, so a description is only accepted if its URL has the
// address of the machine that has responded.
func search(ctx context.Context, address string) (string, error) {
	to, err := net.ResolveUDPAddr("udp4", address)
	if err != nil {
		return "", networkError(err)
	}
	// The socket is not connected, because responses do not come from the address of the multicast group.
	conn, err := new(net.ListenConfig).ListenPacket(ctx, "udp4", ":0")
	if err != nil {
		return "", networkError(err)
	}
	defer conn.Close()

	deadline := time.Now().Add(Timeout / 2) // the rest of the time is for the description and the query
	if d, ok := ctx.Deadline(); ok && d.Before(deadline) {
		deadline = d
	}
	if err := conn.SetReadDeadline(deadline); err != nil {
		return "", networkError(err)
	}
	stop := interrupt(ctx, conn)
	defer stop()

	for _, version := range []string{"2", "1"} {
		request := "M-SEARCH * HTTP/1.1\r\nHOST: " + address + "\r\nMAN: \"ssdp:discover\"\r\nMX: 1\r\n" +
			"ST: urn:schemas-upnp-org:device:InternetGatewayDevice:" + version + "\r\n\r\n"
		if _, err := conn.WriteTo([]byte(request), to); err != nil {
			return "", networkError(err)
		}
	}

	buf := make([]byte, maxBody)
	for {
		n, from, err := conn.ReadFrom(buf)
		if err != nil {
			return "", fail(NoAnswer, "no gateway answers a search at %s: %w", address, err)
		}
		if at := location(buf[:n], from); at != "" {
			return at, nil
		}
	}
}

// location returns the URL in the response to a search, or "" if it is invalid.
func location(answer []byte, from net.Addr) string {
	resp, err := http.ReadResponse(bufio.NewReader(bytes.NewReader(answer)), nil)
	if err != nil {
		return ""
	}
	defer resp.Body.Close()
	u, err := url.Parse(resp.Header.Get("Location"))
	if err != nil || resp.StatusCode != http.StatusOK || u.Scheme != "http" {
		return ""
	}
	host, err := netip.ParseAddr(u.Hostname())
	sender, ok := from.(*net.UDPAddr)
	if err != nil || !ok || host != sender.AddrPort().Addr().Unmap() {
		return ""
	}
	return u.String()
}
