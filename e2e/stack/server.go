package stack

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"time"

	"github.com/spokedns/spokedns/internal/pki"
)

// TSIGKey is a key a DNS server knows (RFC 8945).
type TSIGKey struct {
	Name      string
	Algorithm string // "hmac-sha256", …
	Secret    string // base64
}

// defaultKey is the key of servers for which no other one is configured.
func defaultKey() TSIGKey {
	return TSIGKey{Name: "externaldns", Algorithm: "hmac-sha256", Secret: "c3Bva2VkbnMgc3Bva2VkbnMgc3Bva2VkbnMgc3Bva2U="}
}

// Server is a running DNS server that can be killed and started again on the same data.
type Server struct {
	*Part
	Addr string // host:port for UDP and TCP
	Key  TSIGKey
	Dir  string // where its files are

	start func(context.Context) (*Part, error)
}

// server allocates the directory and the port of a server. The host defaults to loopback.
func (s *Stack) server(name, host string) (*Server, error) {
	port, err := FreePort()
	if err != nil {
		return nil, err
	}
	d := &Server{Addr: fmt.Sprintf("%s:%d", cmp.Or(host, "127.0.0.1"), port), Key: defaultKey(), Dir: filepath.Join(s.Dir, name)}
	return d, os.MkdirAll(d.Dir, 0o700)
}

// Restart starts the server again on the data it had; it must have exited.
func (d *Server) Restart(ctx context.Context) error {
	part, err := d.start(ctx)
	if err == nil {
		d.Part = part
	}
	return err
}

// Query queries the server for the records of one name and type, see Query.
func (d *Server) Query(ctx context.Context, name, typ string) ([]string, error) {
	return Query(ctx, d.Addr, name, typ)
}

// emptyZone is a zone file with only SOA and NS records. It works for any origin.
const emptyZone = "@ 3600 SOA ns hostmaster 1 3600 600 604800 60\n@ 3600 NS ns.invalid.\n"

// writeEmptyZones writes the files of zones that have nothing in them.
func writeEmptyZones(dir string, zones []string) error {
	for _, zone := range zones {
		if err := os.WriteFile(filepath.Join(dir, zone+".db"), []byte(emptyZone), 0o600); err != nil {
			return err
		}
	}
	return nil
}

// writeFiles creates dir if it is missing, and writes the files into it.
func writeFiles[T string | []byte](dir string, files map[string]T) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	for name, content := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			return err
		}
	}
	return nil
}

// writeCertificates creates a CA and a certificate for the hosts, and writes ca.crt, tls.crt and tls.key to dir.
func writeCertificates(dir, name string, hosts ...string) error {
	ca, err := pki.New(name+" authority", pki.PerTest)
	if err != nil {
		return err
	}
	pair, err := ca.Issue(pki.Subject{Name: name, Hosts: hosts})
	if err != nil {
		return err
	}
	return writeFiles(dir, map[string][]byte{"ca.crt": ca.PEM, "tls.crt": pair.Cert, "tls.key": pair.Key})
}

// servesAll returns a readiness check that queries every zone, because servers load their zones in no fixed order.
func servesAll(addr string, zones []string) func(context.Context) error {
	return func(ctx context.Context) error {
		for _, zone := range zones {
			soa, err := Query(ctx, addr, zone, "SOA")
			if err == nil && len(soa) == 0 {
				err = fmt.Errorf("%s does not serve %s", addr, zone)
			}
			if err != nil {
				return err
			}
		}
		return nil
	}
}

// connects returns a readiness check that connects to an address.
func connects(network, addr string) func(context.Context) error {
	return func(ctx context.Context) error {
		conn, err := (&net.Dialer{Timeout: time.Second}).DialContext(ctx, network, addr)
		if err != nil {
			return err
		}
		return conn.Close()
	}
}
