// Package healthcheck checks whether the addresses of targets respond. Package health decides what follows from the results.
package healthcheck

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"time"

	"github.com/spokedns/spokedns/webhook/policy/tree"
)

// maxTimeout is the longest timeout of a check.
const maxTimeout = 5 * time.Second

// probe checks one address.
type probe func(ctx context.Context, addr netip.Addr) error

// Dial opens a connection, like net.Dialer.DialContext.
type Dial func(ctx context.Context, network, address string) (net.Conn, error)

// newProbe returns the probe for a check in the configuration, which must be valid.
func newProbe(c tree.Check, dial Dial) (probe, error) {
	if c.TCP != 0 {
		return func(ctx context.Context, addr netip.Addr) error {
			conn, err := dial(ctx, "tcp", netip.AddrPortFrom(addr, uint16(c.TCP)).String())
			if err != nil {
				return err
			}
			return conn.Close()
		}, nil
	}
	u, err := c.URL()
	if err != nil {
		return nil, err
	}
	return func(ctx context.Context, addr netip.Addr) error { return get(ctx, dial, u, addr) }, nil
}

// get requests a page from an address, like a client that has resolved the host name to it.
func get(ctx context.Context, dial Dial, u *url.URL, addr netip.Addr) error {
	port := cmp.Or(u.Port(), "443")
	transport := &http.Transport{
		DisableKeepAlives: true,
		DialContext: func(ctx context.Context, network, _ string) (net.Conn, error) {
			return dial(ctx, network, net.JoinHostPort(addr.String(), port))
		},
		// As in the kubelet's probes, the certificate is not verified: the check is only about whether the address responds.
		TLSClientConfig: &tls.Config{InsecureSkipVerify: true, ServerName: u.Hostname()},
	}
	client := http.Client{
		Transport:     transport,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}

	request, err := http.NewRequestWithContext(ctx, http.MethodGet, u.String(), http.NoBody)
	if err != nil {
		return err
	}
	request.Header.Set("User-Agent", "spokedns")
	response, err := client.Do(request)
	if failed, ok := errors.AsType[*url.Error](err); ok {
		return failed.Err // without the URL, which may contain a token: the error is shown to users
	}
	if err != nil {
		return err
	}
	defer response.Body.Close()
	const maxBodyBytes = 4096
	_, _ = io.CopyN(io.Discard, response.Body, maxBodyBytes) // only the status decides the check
	if response.StatusCode >= http.StatusBadRequest {
		return fmt.Errorf("it answers %s", response.Status)
	}
	return nil
}
