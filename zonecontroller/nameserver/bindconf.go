package nameserver

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"path"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/keyfile"
	"github.com/spokedns/spokedns/zonecontroller/keyfile/clause"
)

// mark is the prefix of our zone files. It shows which zones we have created.
const mark = "spokedns."

// newFile returns a new name for a zone file. Files of an earlier zone, and in particular its journal, must not become
// part of the new one.
func newFile(zone, view string) string {
	var b [5]byte
	_, _ = rand.Read(b[:]) // never fails
	return filePrefix(zone, view) + hex.EncodeToString(b[:]) + ".db"
}

// filePrefix returns the part of the file name that identifies the zone. It is readable, and has no special characters.
func filePrefix(zone, view string) string {
	legible := strings.Map(func(r rune) rune {
		isLetter := 'a' <= r && r <= 'z'
		isDigit := '0' <= r && r <= '9'
		if isLetter || isDigit || r == '-' || r == '.' {
			return r
		}
		return '_'
	}, zone)
	sum := sha256.Sum256([]byte(view + "\x00" + zone))
	const maxLegible, hashBytes = 100, 5
	return mark + legible[:min(len(legible), maxLegible)] + "." + hex.EncodeToString(sum[:hashBytes]) + "."
}

// ours reports whether we have created the zone with this file.
func ours(file, zone, view string) bool {
	return strings.HasPrefix(path.Base(file), filePrefix(zone, view))
}

func fileOf(conf []clause.Statement) string {
	s, _ := clause.Find(conf, "file")
	return s.Value()
}

// peers contains the servers in a zone's settings, with addresses instead of host names.
type peers struct {
	primaries     []peer
	allowTransfer []netip.Prefix
	alsoNotify    []peer
}

type peer struct {
	addr netip.AddrPort
	key  string // name of the TSIG key
}

// resolve resolves the host names in a zone's settings. Unknown names are ignored for notifications and permissions,
// because those servers may be created later.
func (s *Server) resolve(ctx context.Context, z ZoneConfig) (p peers, err error) {
	// optionalAddrs ignores unknown names, and stores the first other error in err.
	optionalAddrs := func(hostport string) []netip.AddrPort {
		if err != nil {
			return nil
		}
		all, lookupErr := s.addrsOf(ctx, hostport)
		if dnsErr, ok := errors.AsType[*net.DNSError](lookupErr); !ok || !dnsErr.IsNotFound {
			err = lookupErr
		}
		return all
	}

	for _, e := range z.Primaries {
		primaryAddrs, err := s.addrsOf(ctx, e.Addr)
		if err != nil {
			return p, err
		}
		for _, a := range primaryAddrs {
			p.primaries = append(p.primaries, peer{a, e.Key.Name})
		}
	}
	for _, n := range z.AlsoNotify {
		for _, a := range optionalAddrs(n) {
			p.alsoNotify = append(p.alsoNotify, peer{addr: a})
		}
	}
	for _, t := range z.AllowTransfer {
		if prefix, parseErr := netip.ParsePrefix(t); parseErr == nil {
			p.allowTransfer = append(p.allowTransfer, prefix.Masked())
			continue
		}
		for _, a := range optionalAddrs(t) {
			p.allowTransfer = append(p.allowTransfer, netip.PrefixFrom(a.Addr(), a.Addr().BitLen()))
		}
	}

	byAddr := func(a, b peer) int { return cmp.Or(a.addr.Compare(b.addr), cmp.Compare(a.key, b.key)) }
	slices.SortFunc(p.alsoNotify, byAddr)
	slices.SortFunc(p.allowTransfer, func(a, b netip.Prefix) int { return cmp.Compare(a.String(), b.String()) })
	p.alsoNotify = slices.Compact(p.alsoNotify)
	p.allowTransfer = slices.Compact(p.allowTransfer)
	return p, err
}

// addrsOf returns the addresses of a host. The default port is 53.
func (s *Server) addrsOf(ctx context.Context, hostport string) ([]netip.AddrPort, error) {
	host, port, err := net.SplitHostPort(hostport)
	if err != nil {
		host, port = strings.Trim(hostport, "[]"), "53"
	}
	n, err := net.DefaultResolver.LookupPort(ctx, "udp", port)
	if err != nil {
		return nil, fmt.Errorf("%q: %w", hostport, err)
	}
	all := []netip.Addr{}
	if a, err := netip.ParseAddr(host); err == nil {
		all = append(all, a)
	} else if all, err = s.lookup(ctx, host); err != nil {
		return nil, err
	}
	out := []netip.AddrPort{}
	for _, a := range all {
		out = append(out, netip.AddrPortFrom(a.Unmap(), uint16(n)))
	}
	slices.SortFunc(out, netip.AddrPort.Compare)
	return out, nil
}

// fetchingZone returns the configuration of a zone that transfers its initial content. The file has text format in all
// roles, so that it can be read after a change of the role.
func fetchingZone(file string, from peer) []clause.Statement {
	return []clause.Statement{
		clause.Of("type", "secondary"),
		clause.Text("file", file),
		clause.Of("masterfile-format", "text"),
		clause.Of("check-names", "ignore"),
		clause.Of("notify", "no"),
		clause.Of("primaries").With(from.statement()),
	}
}

// zoneStatements returns the final configuration of a zone. Only the specified servers are notified, because the zone's NS records can
// contain any server. Notifications are sent without the default delay of 5 seconds. Owner names are not checked, because an invalid name
// would prevent named from loading the zone.
func zoneStatements(file string, z ZoneConfig, role v1alpha1.Role, key keyfile.Key, p peers) []clause.Statement {
	transfer := []clause.Statement{}
	if key.Name != "" {
		transfer = append(transfer, clause.Of("key", key.Name))
	}
	if role == v1alpha1.Primary {
		for _, name := range transferKeys(z) {
			transfer = append(transfer, clause.Of("key", name))
		}
	}
	for _, a := range p.allowTransfer {
		transfer = append(transfer, clause.Of(a.String()))
	}
	if len(transfer) == 0 {
		transfer = append(transfer, clause.Of("none"))
	}
	out := []clause.Statement{
		clause.Text("file", file),
		clause.Of("masterfile-format", "text"),
		clause.Of("check-names", "ignore"),
		clause.Of("notify", "explicit"),
		clause.Of("notify-delay", "0"),
		clause.Of("allow-transfer").With(transfer...),
	}
	if len(p.alsoNotify) > 0 {
		out = append(out, clause.Of("also-notify").With(statements(p.alsoNotify)...))
	}
	if role == v1alpha1.Secondary {
		out = append(out, clause.Of("type", "secondary"), clause.Of("primaries").With(statements(p.primaries)...))
		if len(z.Primaries) > 1 { // the differences between two serials are not the same on all primaries
			out = append(out, clause.Of("request-ixfr", "no"))
		}
		return out
	}
	out = append(out, clause.Of("type", "primary"), updatePermissions(z, key))
	if z.DNSSECPolicy != "" {
		out = append(out, signing(z.DNSSECPolicy)...)
	}
	return out
}

// insecurePolicy is the policy that removes signatures in the order that resolvers need. Without any policy, the
// signatures would remain until they expire, and the zone would then fail to validate.
const insecurePolicy = "insecure"

// withExistingState adapts the configuration to an existing zone: it keeps the journal, and a zone that should no longer
// be signed gets the policy insecure.
func withExistingState(desired, conf []clause.Statement, z ZoneConfig) []clause.Statement {
	desired = slices.Clone(desired)
	if journal, hasJournal := clause.Find(conf, "journal"); hasJournal {
		desired = append(desired, clause.Text("journal", journal.Value()))
	}
	if _, signed := clause.Find(conf, "dnssec-policy"); signed && z.DNSSECPolicy == "" {
		desired = append(desired, signing(insecurePolicy)...)
	}
	return desired
}

// signing returns the statements that sign a zone in its own file, like BIND 9.18. By default, 9.20 keeps a separate signed copy, which can
// be lost while the zone file remains.
func signing(policy string) []clause.Statement {
	return []clause.Statement{clause.Of("dnssec-policy", policy), clause.Of("inline-signing", "no")}
}

func (p peer) statement() clause.Statement {
	words := []string{p.addr.Addr().String(), "port", fmt.Sprint(p.addr.Port())}
	if p.key != "" {
		words = append(words, "key", p.key)
	}
	return clause.Of(words...)
}

func statements(all []peer) []clause.Statement {
	out := []clause.Statement{}
	for _, p := range all {
		out = append(out, p.statement())
	}
	return out
}
