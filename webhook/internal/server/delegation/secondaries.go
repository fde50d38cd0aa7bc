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
	"github.com/spokedns/spokedns/webhook/internal/base/privateip"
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
				known := z.recordsAt(ctx, z.Primary, canonical(name), "A", "AAAA")
				for _, s := range r.Server(ctx, name, known).Each() {
					isOfInternalView := z.IsPublic && len(known) == 0 && privateip.Is(s.addresses[0].Addr())
					if !isOfInternalView {
						running.Go(func() { check(s) })
					}
				}
			})
		}
	}
	running.Wait()
	return reasons
}

// recordsAt returns the records of a name from the first primary that has any.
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
	addresses string
}

func (z Zone) versionAt(ctx context.Context, primary backend.Asker, nameServer string) (v version) {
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

func (z Zone) versionOf(ctx context.Context, s Server) (v version, _ error) {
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
	served, err := z.versionOf(ctx, s)
	if errors.Is(err, errZoneFailed) {
		return err.Error() + advice
	}
	if err != nil {
		return ""
	}

	current := z.versionAt(ctx, z.Primary, s.Name)
	isCopyOf := func(other backend.Asker) bool { return z.versionAt(ctx, other, s.Name) == served }
	isSameView := served.primary == current.primary && served.addresses == current.addresses
	if !isSameView || served == current || slices.ContainsFunc(z.OtherViews, isCopyOf) {
		return ""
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

// lacks reports whether an answer lacks a record set. Other values only count if the server's serial is behind, because some providers
// answer with addresses of their own. Only addresses and CNAMEs are compared; for other types, the serial decides.
func lacks(answer []dns.RR, set backend.RRset, isBehind bool) bool {
	var values []string
	for _, rr := range answer {
		if dns.TypeToString[rr.Header().Rrtype] == set.Type {
			values = append(values, canonical(firstField(rr)))
		}
	}
	slices.Sort(values)
	isComparable := slices.Contains([]string{"A", "AAAA", "CNAME"}, set.Type)
	isEqual := isComparable && slices.Equal(values, slices.Sorted(slices.Values(set.Values)))
	isOutdated := isBehind && !isEqual
	return len(answer) == 0 || isOutdated
}
