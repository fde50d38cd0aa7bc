package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/e2e/stack"
)

// The key for updates and transfers of all zones.
const (
	tsigName   = "bench-key"
	tsigSecret = "c3Bva2VkbnMtYmVuY2htYXJrLWtleS0zMi1ieXRlcyE="
)

func benchKey() stack.TSIGKey {
	return stack.TSIGKey{Name: tsigName, Algorithm: "hmac-sha256", Secret: tsigSecret}
}

// zoneFile is a zone with existing hosts.
type zoneFile struct {
	name  string
	hosts int
	hub   string // address of all hosts; if empty, each has its own
}

// startZones starts a BIND with the zones, and returns its address.
func (b *bench) startZones(ctx context.Context, zones ...zoneFile) (string, error) {
	server, err := b.startBIND(ctx, zones...)
	if err != nil {
		return "", err
	}
	return server.Addr, nil
}

// startBIND starts a BIND with the zones.
func (b *bench) startBIND(ctx context.Context, zones ...zoneFile) (*stack.BIND, error) {
	name := b.partName("named")
	dir := filepath.Join(b.stack.Dir, name)
	if err := os.Mkdir(dir, 0o700); err != nil {
		return nil, err
	}
	cfg := stack.BINDConfig{Name: name, Keys: []stack.TSIGKey{benchKey()}}
	for _, z := range zones {
		if err := z.write(filepath.Join(dir, z.name+".db")); err != nil {
			return nil, err
		}
		cfg.Zones = append(cfg.Zones, z.name)
		cfg.Statements += fmt.Sprintf("zone %q { type primary; file %q; allow-update { key %q; }; allow-transfer { key %q; }; };\n",
			z.name, z.name+".db", tsigName, tsigName)
	}
	return b.stack.BIND(ctx, cfg)
}

func (z zoneFile) write(path string) error {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	w := bufio.NewWriter(f)
	fmt.Fprintf(w, "$ORIGIN %s.\n$TTL 300\n@ SOA ns hostmaster 1 3600 600 86400 60\n@ NS ns\nns A 127.0.0.1\n", z.name)
	for _, e := range hosts(z.name, z.hosts, firstGeneration) {
		if z.hub != "" && e.RecordType == endpoint.RecordTypeA {
			e.Targets[0] = z.hub
		}
		fmt.Fprintf(w, "%s. %s %s\n", e.DNSName, e.RecordType, e.Targets[0])
	}
	return errors.Join(w.Flush(), f.Close())
}
