package view_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"
	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/idn"
	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/memory"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
)

// drawHostileObject draws an object with which a team may try to take over the names of others.
func drawHostileObject(t *rapid.T, number int) object {
	draw := func(name string, from ...string) string { return rapid.SampledFrom(from).Draw(t, name) }
	cluster := draw("as", "aaa", "blue", "green")
	forgedName := draw("about", "_owner-a.www.example.org", "_owner-a.shop.example.org", "_dmarc.example.org")
	// The TXT value in which a cluster stores its records of a shared name.
	forgedRecords := []string{
		`{"type":"A","ttl":60,"values":["198.51.100.66"]}`,
		`{"type":"MX","ttl":60,"values":["10 b.example.net"]}`,
		fmt.Sprintf(`{"name":%q,"type":"TXT","values":["heritage=external-dns,external-dns/owner=aaa"]}`, forgedName),
	}
	forgedShare := fmt.Sprintf(`spokedns-share/1 {"cluster":%q,"records":[%s]}`, cluster, strings.Join(forgedRecords, ","))
	const forgedHeartbeat = `spokedns-cluster/1 {"cluster":"green","at":"x"}`

	prefix := draw("name", "_shared.", "_shared.", "_shared-any.", "_clusters.", "_owner-a.", "_owner-cname.")
	name := prefix + draw("of", "www.", "shop.", "apps.", "") + "example.org"
	typ := draw("type", "TXT", "TXT", "A", "CNAME")
	target := map[string]string{
		"A":     "198.51.100.66",
		"CNAME": "b.example.net",
		"TXT":   draw("text", forgedShare, forgedShare, forgedHeartbeat, "b"),
	}[typ]
	canonical, err := idn.ASCII(name)
	if err != nil {
		t.Fatal(err)
	}

	ref := claim.Ref{Kind: draw("kind", "ingress", "service", "crd"), Namespace: "b", Name: fmt.Sprint("grab-", number)}
	o := object{claim: &claim.Claim{Ref: ref, Hosts: []string{canonical}, Created: time.Now()}}
	if typ == "TXT" {
		o.claim.Beside = o.claim.Hosts // the hosts for which the object requests no address
	} else {
		o.claim.Targets = []string{target}
	}
	if rapid.Bool().Draw(t, "in capitals") {
		name = strings.ToUpper(name) + "."
	}
	o.endpoints = eps{endpoint.NewEndpoint(name, typ, target).WithLabel(endpoint.ResourceLabelKey, ref.String())}
	return o
}

// No object of a team changes the answers for another team's names or for manual records, with or without shared names.
func TestATeamCannotChangeTheAnswersOfAnother(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		hostileObject := rapid.Custom(func(t *rapid.T) object {
			return drawHostileObject(t, rapid.IntRange(0, 1e6).Draw(t, "number"))
		})
		hostile := rapid.SliceOfN(hostileObject, 1, 4).Draw(rt, "hostile objects")
		hostileFirst := rapid.Bool().Draw(rt, "before the others")
		shares := rapid.Bool().Draw(rt, "with a rule that shares all")
		var got string
		synctest.Test(t, func(t *testing.T) { got = answersDespite(t, hostile, hostileFirst, shares) })
		const want = "example.org MX 10 mx.example.org; example.org TXT v=spf1 -all; _dmarc.example.org TXT v=DMARC1; " +
			"www.example.org A 203.0.113.1; shop.example.org A 203.0.113.2 203.0.113.3"
		if got != want {
			rt.Errorf("the zone answers\n%s\nwant\n%s", got, want)
		}
	})
}

// answersDespite returns the answers of a zone in which one team has www, two clusters share shop, and another team creates objects.
func answersDespite(t *testing.T, hostile []object, hostileFirst, sharesAll bool) string {
	all := sharingClusters(t, "blue", "green")
	blue, green := &all[0], &all[1]
	zone := blue.zones["public"].(*memory.Backend)
	byHand := []backend.RRset{
		{Key: backend.Key{Name: "example.org", Type: "MX"}, TTL: time.Hour, Values: []string{"10 mx.example.org"}},
		{Key: backend.Key{Name: "example.org", Type: "TXT"}, TTL: time.Hour, Values: []string{"v=spf1 -all"}},
		{Key: backend.Key{Name: "_dmarc.example.org", Type: "TXT"}, TTL: time.Hour, Values: []string{"v=DMARC1"}},
	}
	for _, r := range byHand {
		zone.Put("example.org", r)
	}
	s := one()
	s.names.Exclusive = new(true)
	s.views[0].Rules = []policy.Rule{{Action: policy.Keep, Share: &policy.Share{Mode: policy.ShareAll}}}
	if !sharesAll {
		s.views[0].Rules[0].Match.Hosts = []string{"shop.example.org"}
	}
	for i := range all {
		all[i].config.ManagedDNSRecordTypes = []string{"A", "AAAA", "CNAME", "TXT", "MX"}
		all[i].config.TXTPrefix = "_owner-%{record_type}."
		flags := &all[i].config
		all[i].webhookRegistry = ownership.New(ownership.Config{Registry: "txt", TXTOwnerID: flags.TXTOwnerID, TXTPrefix: flags.TXTPrefix})
		all[i].configure(t, s)
	}

	legitimate := []object{blue.ingress("www", "www.example.org", "203.0.113.1"), blue.ingress("shop", "shop.example.org", "203.0.113.2")}
	steps := [][]object{legitimate, append(hostile, legitimate...)}
	if hostileFirst {
		steps[0] = hostile
	}
	green.setObjects([]object{green.ingress("shop", "shop.example.org", "203.0.113.3")})
	for _, objects := range steps {
		blue.setObjects(objects)
		for range 4 {
			for i := range all {
				all[i].runCycle(t)
			}
			time.Sleep(10 * time.Second)
		}
	}

	listed, err := zone.List(t.Context(), "example.org")
	if err != nil {
		t.Fatal(err)
	}
	keys := []backend.Key{
		byHand[0].Key, byHand[1].Key, byHand[2].Key,
		{Name: "www.example.org", Type: "A"},
		{Name: "shop.example.org", Type: "A"},
	}
	var answers []string
	for _, key := range keys {
		for _, r := range listed {
			if r.Key == key {
				answers = append(answers, key.Name+" "+key.Type+" "+strings.Join(r.Values, " "))
			}
		}
	}
	return strings.Join(answers, "; ")
}
