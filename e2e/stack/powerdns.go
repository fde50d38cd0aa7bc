package stack

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// pdnsSchema is where Debian keeps the tables of the backend.
const pdnsSchema = "/usr/share/pdns-backend-sqlite3/schema/schema.sqlite3.sql"

// PowerDNS is a running PowerDNS server, with its HTTP API.
type PowerDNS struct {
	*Server
	API, APIKey string // URL and key of the HTTP API
}

// PowerDNS starts a PowerDNS server on SQLite and waits until it serves its zones, which are primary and empty at first. Its key may
// transfer and update them. The host defaults to loopback.
func (s *Stack) PowerDNS(ctx context.Context, host string, zones ...string) (*PowerDNS, error) {
	server, err := s.server("pdns", host)
	if err != nil {
		return nil, err
	}
	host, port, err := net.SplitHostPort(server.Addr)
	if err != nil {
		return nil, err
	}
	apiPort, err := FreePort()
	if err != nil {
		return nil, err
	}
	p := &PowerDNS{Server: server, API: fmt.Sprintf("http://%s:%d", host, apiPort), APIKey: "key-of-the-api"}
	if err := createDatabase(ctx, server, zones); err != nil {
		return nil, err
	}

	conf := fmt.Sprintf(`launch=gsqlite3
gsqlite3-database=%[1]s/pdns.sqlite3
gsqlite3-pragma-synchronous=0
local-address=%[2]s
local-port=%[3]s
socket-dir=%[1]s
primary=no
security-poll-suffix=
dnsupdate=yes
allow-dnsupdate-from=127.0.0.0/8
allow-axfr-ips=
webserver=yes
webserver-address=%[2]s
webserver-port=%[4]d
webserver-allow-from=0.0.0.0/0
api=yes
api-key=%[5]s
`, p.Dir, host, port, apiPort, p.APIKey)
	if err := os.WriteFile(filepath.Join(p.Dir, "pdns.conf"), []byte(conf), 0o600); err != nil {
		return nil, err
	}

	program, err := System("pdns_server", "pdns-server")
	if err != nil {
		return nil, err
	}
	p.start = func(ctx context.Context) (*Part, error) {
		return s.Start(ctx, "pdns", servesAll(p.Addr, zones),
			exec.Command(program, "--config-dir="+p.Dir, "--daemon=no", "--guardian=no", "--disable-syslog", "--write-pid=no"))
	}
	return p, p.Restart(ctx)
}

// DeleteZone deletes a zone with its records.
func (p *PowerDNS) DeleteZone(ctx context.Context, zone string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodDelete, p.API+"/api/v1/servers/localhost/zones/"+zone+".", http.NoBody)
	if err != nil {
		return err
	}
	request.Header.Set("X-API-Key", p.APIKey)
	direct := http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	response, err := direct.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusNoContent {
		return fmt.Errorf("delete zone %s: %s", zone, response.Status)
	}
	return nil
}

// createDatabase creates the tables, the key and the zones. It grants the same permissions as pdnsutil's "set-meta ZONE
// TSIG-ALLOW-DNSUPDATE KEY" and its equivalent for transfers.
func createDatabase(ctx context.Context, p *Server, zones []string) error {
	schema, err := os.ReadFile(pdnsSchema)
	if err != nil {
		return fmt.Errorf("the tables of PowerDNS are missing: run `make packages`, or install the Debian package pdns-backend-sqlite3: %w", err)
	}
	sqlite, err := System("sqlite3", "sqlite3")
	if err != nil {
		return err
	}

	var b strings.Builder
	b.Write(schema)
	b.WriteString("\nPRAGMA journal_mode=WAL;\nBEGIN;\n")
	fmt.Fprintf(&b, "INSERT INTO tsigkeys (name, algorithm, secret) VALUES ('%s', '%s', '%s');\n", p.Key.Name, p.Key.Algorithm, p.Key.Secret)
	for i, zone := range zones {
		domainID := i + 1
		fmt.Fprintf(&b, "INSERT INTO domains (id, name, type) VALUES (%d, '%s', 'NATIVE');\n", domainID, zone)
		for typ, content := range map[string]string{
			"SOA": "ns." + zone + " hostmaster." + zone + " 1 3600 600 604800 60", "NS": "ns.invalid",
		} {
			fmt.Fprintf(&b, "INSERT INTO records (domain_id, name, type, content, ttl, auth) VALUES (%d, '%s', '%s', '%s', 3600, 1);\n",
				domainID, zone, typ, content)
		}
		for _, kind := range []string{"TSIG-ALLOW-AXFR", "TSIG-ALLOW-DNSUPDATE"} {
			fmt.Fprintf(&b, "INSERT INTO domainmetadata (domain_id, kind, content) VALUES (%d, '%s', '%s');\n", domainID, kind, p.Key.Name)
		}
	}
	b.WriteString("COMMIT;\n")

	cmd := exec.CommandContext(ctx, sqlite, filepath.Join(p.Dir, "pdns.sqlite3"))
	cmd.Stdin = strings.NewReader(b.String())
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("create the database of PowerDNS: %w: %s", err, out)
	}
	return nil
}
