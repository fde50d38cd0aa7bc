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
	if p.primaries, err = s.resolvePrimaries(ctx, z.Primaries); err != nil {
		return p, err
	}
	if p.alsoNotify, err = s.resolveAlsoNotify(ctx, z.AlsoNotify); err != nil {
		return p, err
	}
	p.allowTransfer, err = s.resolveAllowTransfer(ctx, z.AllowTransfer)
	return p, err
}

func (s *Server) resolvePrimaries(ctx context.Context, endpoints []Endpoint) ([]peer, error) {
	var primaries []peer
	for _, e := range endpoints {
		addrs, err := s.addrsOf(ctx, e.Addr)
		if err != nil {
			return nil, err
		}
		for _, a := range addrs {
			primaries = append(primaries, peer{a, e.Key.Name})
		}
	}
	return primaries, nil
}

func (s *Server) resolveAlsoNotify(ctx context.Context, hosts []string) ([]peer, error) {
	var notified []peer
	for _, host := range hosts {
		addrs, err := s.optionalAddrsOf(ctx, host)
		if err != nil {
			return nil, err
		}
		for _, a := range addrs {
			notified = append(notified, peer{addr: a})
		}
	}
	slices.SortFunc(notified, func(a, b peer) int { return a.addr.Compare(b.addr) })
	return slices.Compact(notified), nil
}

func (s *Server) resolveAllowTransfer(ctx context.Context, networksOrHosts []string) ([]netip.Prefix, error) {
	var allowed []netip.Prefix
	for _, text := range networksOrHosts {
		if network, err := netip.ParsePrefix(text); err == nil {
			allowed = append(allowed, network.Masked())
			continue
		}
		addrs, err := s.optionalAddrsOf(ctx, text)
		if err != nil {
			return nil, err
		}
		for _, a := range addrs {
			allowed = append(allowed, netip.PrefixFrom(a.Addr(), a.Addr().BitLen()))
		}
	}
	slices.SortFunc(allowed, func(a, b netip.Prefix) int { return cmp.Compare(a.String(), b.String()) })
	return slices.Compact(allowed), nil
}

// optionalAddrsOf is like addrsOf, but an unknown name is no error.
func (s *Server) optionalAddrsOf(ctx context.Context, hostport string) ([]netip.AddrPort, error) {
	addrs, err := s.addrsOf(ctx, hostport)
	if dnsErr, ok := errors.AsType[*net.DNSError](err); ok && dnsErr.IsNotFound {
		return nil, nil
	}
	return addrs, err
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
	out := []clause.Statement{
		clause.Text("file", file),
		clause.Of("masterfile-format", "text"),
		clause.Of("check-names", "ignore"),
		clause.Of("notify", "explicit"),
		clause.Of("notify-delay", "0"),
		transferPermissions(z, role, key, p),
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

// transferPermissions returns the statement with the keys and networks that may transfer a zone.
func transferPermissions(z ZoneConfig, role v1alpha1.Role, key keyfile.Key, p peers) clause.Statement {
	allowed := []clause.Statement{}
	if key.Name != "" {
		allowed = append(allowed, clause.Of("key", key.Name))
	}
	if role == v1alpha1.Primary {
		for _, name := range transferKeys(z) {
			allowed = append(allowed, clause.Of("key", name))
		}
	}
	for _, a := range p.allowTransfer {
		allowed = append(allowed, clause.Of(a.String()))
	}
	if len(allowed) == 0 {
		allowed = append(allowed, clause.Of("none"))
	}
	return clause.Of("allow-transfer").With(allowed...)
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
