package view_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/pkg/apis/externaldns"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/memory"
	"github.com/spokedns/spokedns/webhook/claim/zonesource"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view"
)

const parentZone, childZone = "example.org", "sub.example.org"

// splitZone is an external-dns whose view has example.org, and can get sub.example.org. A rule drops the IngressClass internal.
type splitZone struct {
	*externalDNS
	*memory.Backend
	t          *testing.T
	dynamic    dynamicZones
	failParent bool // changes in the parent zone fail
	hasNoCuts  bool // the parent also lists the records of the child, as in etcd
}

func (s *splitZone) List(ctx context.Context, zone string) ([]backend.RRset, error) {
	sets, err := s.Backend.List(ctx, zone)
	if err != nil || !s.hasNoCuts || zone != parentZone {
		return sets, err
	}
	below, err := s.Backend.List(ctx, childZone)
	return slices.Concat(sets, below), err
}

func (s *splitZone) Apply(ctx context.Context, zone string, changes []backend.Change) error {
	if s.failParent && zone == parentZone {
		return &backend.Error{Kind: backend.Temporary, Op: "update", Zone: zone, Err: errors.New("busy")}
	}
	return s.Backend.Apply(ctx, zone, changes)
}

// newSplitZone publishes objects in the parent zone.
func newSplitZone(t *testing.T, prefix string, objects ...object) *splitZone {
	s := &splitZone{t: t, dynamic: dynamicZones{found: map[string]zonesource.State{}}}
	s.externalDNS = newExternalDNS(t, one(), externaldns.Config{
		TXTOwnerID: "me", TXTPrefix: prefix, ManagedDNSRecordTypes: []string{"A", "CNAME", "NS"},
	})
	s.webhookRegistry = ownership.New(ownership.Config{Registry: "txt", TXTOwnerID: "me", TXTPrefix: prefix})
	s.Backend = s.zones["public"].(*memory.Backend)
	s.zones["public"] = s
	s.restart()
	s.run(objects...)
	return s
}

func (s *splitZone) restart() {
	config := one()
	config.views[0].Rules = []policy.Rule{{Match: policy.Match{IngressClasses: []string{"internal"}}, Action: policy.Drop}}
	config.change = func(c *view.Config) {
		c.Found, c.DeleteAfter, c.KeepAddresses = s.dynamic.Found, deleteAfter, keepAddresses
	}
	s.webhook = view.Switch{}
	s.configure(s.t, config)
}

// run synchronizes these objects until all delays of deletions have ended.
func (s *splitZone) run(objects ...object) {
	s.setObjects(objects)
	s.synchronizeFor(s.t, 5*time.Minute, 20*time.Second)
}

// put writes a record to the parent zone, like another program.
func (s *splitZone) put(name, typ, value string) {
	s.Put(parentZone, backend.RRset{Key: backend.Key{Name: name, Type: typ}, TTL: time.Minute, Values: []string{value}})
}

func (s *splitZone) addChild() { s.dynamic.set(childZone, zonesource.Ready) }

// has returns the records of a zone, and the number of its ownership records.
func (s *splitZone) has(zone string) string {
	sets, err := s.List(s.t.Context(), zone)
	if err != nil {
		s.t.Fatal(err)
	}
	var all []string
	for _, set := range sets {
		if set.Type != "TXT" {
			all = append(all, strings.TrimSuffix(set.Name, "."+parentZone)+" "+strings.Join(set.Values, ","))
		}
	}
	slices.Sort(all)
	return strings.Join(append(all, fmt.Sprint(len(sets)-len(all), " owned")), "; ")
}

func (s *splitZone) want(parent, child string) {
	s.t.Helper()
	check(s.t, "the parent", s.has(parentZone), parent)
	check(s.t, "the child", s.has(childZone), child)
}

// pointedAt returns a public Ingress with one record.
func pointedAt(host, typ, target string) object {
	o := ingressFor("public", host)
	o.claim.Targets = []string{target}
	o.endpoints = eps{endpoint.NewEndpoint(host, typ, target).WithLabel(endpoint.ResourceLabelKey, o.claim.String())}
	return o
}

func TestCopiesInTheParentFollowTheChild(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const host = "www." + childZone
		s := newSplitZone(t, "", pointedAt(host, "A", "10.0.0.1"))
		s.addChild()
		s.synchronize(t)
		s.want("www.sub 10.0.0.1; 1 owned", "www.sub 10.0.0.1; 1 owned")
		s.run(pointedAt(host, "A", "10.0.0.2"), pointedAt("new."+childZone, "A", "10.0.0.3"))
		s.want("www.sub 10.0.0.2; 1 owned", "new.sub 10.0.0.3; www.sub 10.0.0.2; 2 owned")
		s.run(pointedAt(host, "CNAME", "lb.example.net"))
		s.want("www.sub lb.example.net; 1 owned", "www.sub lb.example.net; 1 owned")
		s.run()
		s.want("0 owned", "0 owned")
	})
}

func TestCopiesInTheParentLeave(t *testing.T) {
	for name, before := range map[string]func(*splitZone){
		"before the child has the name": func(*splitZone) {},
		"with the child's record":       func(s *splitZone) { s.run(s.objects...) },
		"after a restart":               (*splitZone).restart,
	} {
		for _, prefix := range []string{"", "_owner-%{record_type}."} {
			for _, host := range []string{childZone, "www." + childZone} {
				for reason, remaining := range map[string][]object{"deleted": nil, "dropped": {ingressFor("internal", host)}} {
					t.Run(strings.Join([]string{name, prefix, host, reason}, " "), func(t *testing.T) {
						synctest.Test(t, func(t *testing.T) {
							other := ingressFor("public", "shop."+parentZone)
							s := newSplitZone(t, prefix, other, ingressFor("public", host))
							s.addChild()
							before(s)
							s.run(append(remaining, other)...)
							s.want("shop 10.0.0.1; 1 owned", "0 owned")
							s.settle(t)
						})
					})
				}
			}
		}
	}
}

func TestTheDeletionOfACopyIsRepeated(t *testing.T) {
	for _, host := range []string{childZone, "www." + childZone} {
		synctest.Test(t, func(t *testing.T) {
			s := newSplitZone(t, "", ingressFor("public", host))
			s.addChild()
			s.run(s.objects...)
			s.failParent = true
			s.run(ingressFor("internal", host))
			s.want(strings.TrimSuffix(host, "."+parentZone)+" 10.0.0.1; 1 owned", "0 owned")
			s.failParent = false
			s.run(s.objects...)
			s.want("0 owned", "0 owned")
		})
	}
}

// The object of a copy has vanished from the source of external-dns, but still exists.
func TestACopyIsHeldLikeOtherRecords(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		www := ingressFor("public", "www."+childZone)
		s := newSplitZone(t, "", www)
		s.addChild()
		waiting := www.filteredOut()
		waiting.claim.Targets = nil
		s.run(waiting)
		s.want("www.sub 10.0.0.1; 1 owned", "0 owned")
		s.run(pointedAt("www."+childZone, "A", "10.0.0.2"))
		s.want("www.sub 10.0.0.2; 1 owned", "www.sub 10.0.0.2; 1 owned")
	})
}

func TestCopiesStayWhileTheChildIsUnreadable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSplitZone(t, "", ingressFor("public", "www."+childZone))
		s.dynamic.set(childZone, zonesource.Refused)
		s.run(s.objects...)
		s.want("www.sub 10.0.0.1; 1 owned", "0 owned")
	})
}

func TestTheParentKeepsItsDelegationAndForeignRecords(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSplitZone(t, "", ingressFor("public", "ns."+childZone))
		s.put(childZone, "NS", "ns."+childZone)
		s.put("ns-"+childZone, "TXT", "heritage=external-dns,external-dns/owner=me")
		s.put(childZone, "A", "10.0.0.7")
		s.put("manual."+childZone, "A", "10.0.0.8")
		s.put("other."+childZone, "A", "10.0.0.9")
		s.put("a-other."+childZone, "TXT", "heritage=external-dns,external-dns/owner=other")
		before := s.has(parentZone)
		s.addChild()
		var objects []object
		for _, host := range []string{childZone, "ns." + childZone, "manual." + childZone, "other." + childZone} {
			objects = append(objects, pointedAt(host, "A", "10.0.0.2"))
		}
		s.run(objects...)
		check(t, "the child", s.has(childZone), "manual.sub 10.0.0.2; ns.sub 10.0.0.2; other.sub 10.0.0.2; sub 10.0.0.2; 3 owned")
		s.run()
		s.want(before, "0 owned")
	})
}

func TestNoChangeIsRepeatedWithoutZoneCuts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const host = "www." + childZone
		s := newSplitZone(t, "")
		s.hasNoCuts, s.failParent = true, true
		s.addChild()
		s.run(pointedAt(host, "A", "10.0.0.1"))
		s.run(pointedAt(host, "A", "10.0.0.2"))
		s.run(pointedAt(host, "CNAME", "lb.example.net"))
		s.run()
		s.want("0 owned", "0 owned")
		if log := s.rig.log.String(); strings.Contains(log, "busy") {
			t.Error(log)
		}
	})
}

func TestTheDeletionLimitAppliesToCopies(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSplitZone(t, "", ingressesIn("sub", 30)...)
		before := s.has(parentZone)
		time.Sleep(aWeek)
		s.addChild()
		s.run()
		s.want(before, "0 owned")
		if !strings.HasSuffix(before, "; 30 owned") || !strings.Contains(s.rig.log.String(), "refused to delete many records") {
			t.Errorf("the parent has %s, and the log is\n%s", before, s.rig.log)
		}
	})
}
