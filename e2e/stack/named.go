package stack

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"
)

// NamedConfig describes a BIND server. Zones are primary and empty at first; every key may transfer and
// update them.
type NamedConfig struct {
	Name        string // of the process, "named" when empty
	Zones       []string
	Keys        []TSIGKey     // one hmac-sha256 key when empty
	TLS         bool          // listen for DNS over TLS, too
	ZoneOptions string        // statements for every zone instead of allow-update and allow-transfer
	Host        string        // address to listen on, 127.0.0.1 when empty
	Version     BINDVersion   // the system's when empty
	Kerberos    *Kerberos     // its User may transfer and update the zones, too
	Ahead       time.Duration // how far the server's clock is ahead of the machine's
}

// Named is a running BIND server with zones, that can be killed and started again on the same data.
type Named struct {
	*BIND
	TLSAddr string // host:port for DNS over TLS; empty without
	CAFile  string // authority of the TLS certificate, which is for NamedConfig.Host and dns.internal

	zones []string
}

// Named starts a BIND server and waits until it serves its zones.
//
// It has BIND's default limits. As in the manual, it accepts an MX record whose host in the same zone has no address yet. The logs of
// updates and transfers are off, because they would cost more than the updates themselves.
func (s *Stack) Named(ctx context.Context, cfg NamedConfig) (*Named, error) {
	env, err := s.shiftedClockEnv(ctx, cfg.Ahead)
	if err != nil {
		return nil, err
	}
	bind := BINDConfig{
		Name: cmp.Or(cfg.Name, "named"), Host: cmp.Or(cfg.Host, "127.0.0.1"),
		Zones: cfg.Zones, Keys: cfg.Keys, Version: cfg.Version, Env: env, hasDefaultLimits: true,
		Options:    "check-integrity no;",
		Statements: "logging { category update { null; }; category xfer-out { null; }; category security { null; }; };\n",
	}
	if len(bind.Keys) == 0 {
		bind.Keys = []TSIGKey{defaultKey()}
	}
	dir := filepath.Join(s.Dir, bind.Name)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}

	n := &Named{zones: cfg.Zones}
	if cfg.TLS {
		if err := n.configureTLS(dir, &bind); err != nil {
			return nil, err
		}
	}
	if k := cfg.Kerberos; k != nil {
		bind.Options += fmt.Sprintf(" tkey-gssapi-keytab %q;", k.Keytab)
		bind.Env = append(bind.Env, k.env...)
	}

	zoneOptions := cmp.Or(cfg.ZoneOptions, zonePermissions(bind.Keys, cfg.Kerberos))
	for _, zone := range cfg.Zones {
		bind.Statements += fmt.Sprintf("zone %q { type primary; file %q; %s };\n", zone, zone+".db", zoneOptions)
	}
	if err := writeEmptyZones(dir, cfg.Zones); err != nil {
		return nil, err
	}

	n.BIND, err = s.BIND(ctx, bind)
	return n, err
}

// zonePermissions returns the statements that allow updates and transfers: for all keys, or with Kerberos for its user and the first key.
func zonePermissions(keys []TSIGKey, kerberos *Kerberos) string {
	if kerberos != nil {
		return fmt.Sprintf("update-policy { grant %[1]s zonesub ANY; grant %[2]s zonesub ANY; }; allow-transfer { key %[1]q; key %[2]q; };",
			keys[0].Name, kerberos.Principal())
	}
	var allKeys string
	for _, k := range keys {
		allKeys += fmt.Sprintf("key %q; ", k.Name)
	}
	return fmt.Sprintf("allow-update { %s}; allow-transfer { %s};", allKeys, allKeys)
}

// Wipe empties all zones and forgets their history, as an administrator's accident would; the server
// must not run.
func (n *Named) Wipe() error {
	for _, zone := range n.zones {
		if err := os.RemoveAll(filepath.Join(n.Dir, zone+".db.jnl")); err != nil {
			return err
		}
	}
	return writeEmptyZones(n.Dir, n.zones)
}

// configureTLS writes certificates to dir, and adds a listener for DNS over TLS to the configuration.
func (n *Named) configureTLS(dir string, bind *BINDConfig) error {
	port, err := FreePort()
	if err != nil {
		return err
	}
	n.TLSAddr = fmt.Sprintf("%s:%d", bind.Host, port)
	n.CAFile = filepath.Join(dir, "ca.crt")
	cert, key := filepath.Join(dir, "tls.crt"), filepath.Join(dir, "tls.key")
	bind.Options += fmt.Sprintf(" listen-on port %d tls ours { %s; };", port, bind.Host)
	bind.Statements += fmt.Sprintf("tls ours { cert-file %q; key-file %q; };\n", cert, key)
	return writeCertificates(dir, "dns", bind.Host, "dns.internal")
}
