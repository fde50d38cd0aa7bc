package edgetest

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"

	"github.com/spokedns/spokedns/e2e/stack"
)

// FrontPage is the body of each response of the Service front.
const FrontPage = "the shop"

func (s *Site) startFront() {
	s.Helper()
	front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, FrontPage) }))
	s.Cleanup(front.Close)
	s.ApplyBackend("front", front.Listener.Addr().(*net.TCPAddr).Port)
}

// ApplyBackend creates a Service in the namespace shop, whose port http leads to a port of 127.0.0.1.
func (s *Site) ApplyBackend(name string, port int) {
	s.Helper()
	s.Apply(fmt.Sprintf(`
apiVersion: v1
kind: Service
metadata: {name: %s, namespace: shop}
spec: {type: ExternalName, externalName: 127.0.0.1, ports: [{name: http, port: %d}]}
`, name, port))
}

// Ingress returns the manifest of an Ingress that sends the requests for a host to the Service front.
func Ingress(name, class, host string) string {
	return fmt.Sprintf(`
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: %s, namespace: shop}
spec:
  ingressClassName: %s
  rules:
    - host: %s
      http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: front, port: {name: http}}}}]}
`, name, class, host)
}

// AwaitPage waits until a controller's address responds with the body to a request for a URL without a port.
func (s *Site) AwaitPage(address, url, body string) {
	s.Helper()
	dial := func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, fmt.Sprintf("%s:%d", address, s.HTTPPort))
	}
	client := &http.Client{Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true}}
	s.Eventually(func(ctx context.Context) error {
		got, err := stack.Get(ctx, client, url)
		if err == nil && got != body {
			err = fmt.Errorf("%s at %s is %q, want %q", url, address, got, body)
		}
		return err
	})
}
