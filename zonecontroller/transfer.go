package main

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"slices"

	"github.com/spokedns/spokedns/internal/secret"
	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/internal/zonetext"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
	"github.com/spokedns/spokedns/zonecontroller/keyfile"
	"github.com/spokedns/spokedns/zonecontroller/nameserver/seed"
)

// source is a DNS server from which a zone is transferred.
type source struct {
	Server   string `placeholder:"ADDRESS" help:"DNS server to transfer the zone from. The port is optional."`
	TSIGFile string `name:"tsig-file" placeholder:"FILE" help:"File with the key that signs the transfer, as tsig-keygen prints it."`
}

// transfer reads a zone, and warns about what the result lacks: DNSSEC keys, and the boundaries between the strings of TXT records.
func (s source) transfer(ctx context.Context, zone string, log *slog.Logger) ([]backend.RRset, error) {
	cfg := rfc2136.Config{Servers: []string{withPort(s.Server)}}
	if s.TSIGFile != "" {
		text, err := secret.ReadFile(s.TSIGFile)
		if err != nil {
			return nil, fmt.Errorf("--tsig-file: %w", err)
		}
		key, err := keyfile.Parse(map[string][]byte{"key": text})
		if err != nil {
			return nil, setting.Under("--tsig-file: "+s.TSIGFile, err)
		}
		cfg.TSIG = rfc2136.TSIG{Name: key.Name, Algorithm: key.Algorithm, Secret: key.Secret}
	}

	server, err := rfc2136.NewZones(cfg)
	if err != nil {
		return nil, setting.Under("--server", err)
	}
	defer server.Close()
	sets, _, err := server.Transfer(ctx, zone)
	if err != nil {
		return nil, err
	}

	if err := warnOfJoinedStrings(ctx, log, server, zone, sets); err != nil {
		log.Warn("it is unknown whether TXT records have several strings; if so, they are joined into one", "zone", zone, "error", err)
	}
	switch ds, err := server.DS(ctx, zone); {
	case err != nil:
		log.Warn("it is unknown whether the zone is signed (DNSSEC); if it is, "+signedHint, "zone", zone, "error", err)
	case len(ds) > 0:
		warnSigned(log, zone, ds)
	}
	return sets, nil
}

// warnOfJoinedStrings logs the TXT records whose strings are joined. sets are the result of the server's last transfer.
func warnOfJoinedStrings(ctx context.Context, log *slog.Logger, server *rfc2136.Zones, zone string, sets []backend.RRset) error {
	exact, err := server.Verbatim(ctx, zone, sets)
	if err != nil {
		return err
	}
	textsAndSOA := slices.DeleteFunc(slices.Clone(exact), func(set backend.RRset) bool { return set.Type != "TXT" && set.Type != "SOA" })
	records, err := seed.Records(zone, textsAndSOA)
	for _, rr := range records {
		if joined := zonetext.Joined(rr); joined != "" {
			log.Warn(joined)
		}
	}
	return err
}

// signedHint is a part of the warnings about signed zones.
const signedHint = "keys and signatures are not exported; a server with a zone from this output serves it unsigned, and " +
	"resolvers do not accept that while the parent zone has DS records"

func warnSigned(log *slog.Logger, zone string, ds []string) {
	log.Warn(
		"the zone is signed (DNSSEC): "+signedHint, "zone", zone, "want",
		"the other server to sign, by dnssecPolicy of the DNSZone, and its DS records beside these in the parent zone, before resolvers ask it",
		"ds", ds,
	)
}

// withPort adds port 53 to an address without a port.
func withPort(address string) string {
	if _, _, err := net.SplitHostPort(address); err == nil {
		return address
	}
	if ip := net.ParseIP(address); ip != nil {
		return net.JoinHostPort(ip.String(), "53")
	}
	return address + ":53"
}
