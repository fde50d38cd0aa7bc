package delegation

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim/privateip"
)

// Zone is a zone in one view, on a primary server that answers queries.
type Zone struct {
	Name       string
	Primary    backend.Asker
	IsPublic   bool
	OtherViews []backend.Asker // the primaries of other views of the zone
}

// Outdated returns the name servers of a zone that lack published records, with the reasons. It ignores servers that cannot be queried
// before ctx ends, and servers that answer this computer from another view.
func (r *Resolver) Outdated(ctx context.Context, z Zone, published []backend.RRset) map[string]string {
	var mu sync.Mutex
	var running sync.WaitGroup
	reasons := map[string]string{}
	check := func(s Server) {
		if reason := z.whyOutdated(ctx, s, published); reason != "" {
			mu.Lock()
			defer mu.Unlock()
			reasons[s.String()] = reason
		}
	}

	for _, set := range z.recordsAt(ctx, z.Primary, z.Name, "NS") {
		for _, name := range set.Values {
			running.Go(func() {
				for _, s := range r.serversToCheck(ctx, z, name) {
					running.Go(func() { check(s) })
				}
			})
		}
	}
	running.Wait()
	return reasons
}

// serversToCheck returns a Server for each address of a name server. The addresses come from the zone, or otherwise from the resolver. For
// a public zone, a private address from the resolver is omitted, because it belongs to an internal view.
func (r *Resolver) serversToCheck(ctx context.Context, z Zone, nameServer string) []Server {
	inZone := z.recordsAt(ctx, z.Primary, canonical(nameServer), "A", "AAAA")
	servers := r.Server(ctx, nameServer, inZone).Each()
	areFromResolver := len(inZone) == 0
	if z.IsPublic && areFromResolver {
		return slices.DeleteFunc(servers, func(s Server) bool { return privateip.Is(s.addresses[0].Addr()) })
	}
	return servers
}

// recordsAt returns the records of a name. If the backend has several primary servers, they come from the first that has any.
func (z Zone) recordsAt(ctx context.Context, primary backend.Asker, name string, types ...string) []backend.RRset {
	for _, answer := range primary.Ask(ctx, z.Name, name, types) {
		if len(answer.RRsets) > 0 {
			return answer.RRsets
		}
	}
	return nil
}

// version identifies a copy of a zone. Views often have the same SOA record, so it includes the addresses of a name server.
type version struct {
	primary   string // from the SOA record; "" if the version is unknown
	serial    uint32
	addresses string // of the checked name server, from the A records in this copy; "" if its name is outside the zone
}

// primaryVersion returns the version of the zone on a primary, to be compared with the version that nameServer serves.
func (z Zone) primaryVersion(ctx context.Context, primary backend.Asker, nameServer string) (v version) {
	const primaryField, serialField = 0, 2 // positions in the value of a SOA record
	for _, set := range z.recordsAt(ctx, primary, z.Name, "SOA") {
		if fields := strings.Fields(set.Values[0]); len(fields) > serialField {
			serial, _ := strconv.ParseUint(fields[serialField], 10, 32) // the backend has formatted it
			v.primary = dns.CanonicalName(fields[primaryField])
			v.serial = uint32(serial)
		}
	}
	if backend.InZone(nameServer, z.Name) {
		v.addresses = fmt.Sprint(ServerIn(nameServer, z.recordsAt(ctx, primary, nameServer, "A")).addresses)
	}
	return v
}

// servedVersion returns the version of the zone from which a name server answers this computer.
func (z Zone) servedVersion(ctx context.Context, s Server) (v version, _ error) {
	response, err := s.query(ctx, question(z.Name, dns.TypeSOA), checkAuthority)
	if err != nil {
		return v, err
	}
	if z.IsPublic && response.RecursionAvailable { // only internal clients get recursion
		return v, errResolver
	}
	for _, soa := range recordsOf[*dns.SOA](response.Answer) {
		v.primary = dns.CanonicalName(soa.Ns)
		v.serial = soa.Serial
	}
	if !backend.InZone(s.Name, z.Name) {
		return v, nil
	}
	records, err := s.answer(ctx, s.Name, dns.TypeA)
	v.addresses = fmt.Sprint(ServerIn(s.Name, addressesIn(records)).addresses)
	return v, err
}

// whyOutdated returns "" unless it is known that the server lacks one of the records.
func (z Zone) whyOutdated(ctx context.Context, s Server, published []backend.RRset) string {
	const advice = "; check the zone transfers to this name server"
	served, err := z.servedVersion(ctx, s)
	if errors.Is(err, errZoneFailed) {
		return err.Error() + advice
	}
	if err != nil {
		return "" // the server's copy cannot be seen from here
	}

	current := z.primaryVersion(ctx, z.Primary, s.Name)
	if served == current {
		return ""
	}
	differsOnlyInSerial := served.primary == current.primary && served.addresses == current.addresses
	hasServedVersion := func(otherView backend.Asker) bool { return z.primaryVersion(ctx, otherView, s.Name) == served }
	if !differsOnlyInSerial || slices.ContainsFunc(z.OtherViews, hasServedVersion) {
		return "" // the server answers this computer from another view
	}

	isBehind := int32(served.serial-current.serial) < 0 // serials wrap around (RFC 1982)
	for _, set := range published {
		answer, err := s.answer(ctx, set.Name, dns.StringToType[set.Type])
		if err == nil && lacks(answer, set, isBehind) {
			return fmt.Sprintf("its copy of the zone has serial %d, and the primary has %d%s", served.serial, current.serial, advice)
		}
	}
	return ""
}

// lacks reports whether a server's answer lacks a record set. isBehind says that the server's serial is older than the primary's.
func lacks(answer []dns.RR, set backend.RRset, isBehind bool) bool {
	if len(answer) == 0 {
		return true
	}
	if !isBehind {
		return false // other values prove nothing, because some providers answer with addresses of their own
	}
	if isComparable := slices.Contains([]string{"A", "AAAA", "CNAME"}, set.Type); !isComparable {
		return true // the older serial alone decides
	}
	var values []string
	for _, rr := range answer {
		if dns.TypeToString[rr.Header().Rrtype] == set.Type {
			values = append(values, canonical(firstField(rr)))
		}
	}
	slices.Sort(values)
	return !slices.Equal(values, slices.Sorted(slices.Values(set.Values)))
}
