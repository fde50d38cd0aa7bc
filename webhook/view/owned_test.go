package view_test

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"
	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/pkg/apis/externaldns"
	"sigs.k8s.io/external-dns/plan"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/view"
)

// instance is an external-dns that reads one namespace, with its webhook.
type instance struct {
	*externalDNS
	namespace string
}

// noConfiguredNamespace is a value for the parameter namespaceSet of twoInstances.
const noConfiguredNamespace = false

// twoInstances starts two instances with one owner ID and one zone. namespaceSet reports whether their webhooks have a configured
// namespace.
func twoInstances(t *testing.T, namespaceSet bool) [2]instance {
	config := externaldns.Config{TXTOwnerID: "spoke-1", ManagedDNSRecordTypes: []string{"A", "AAAA", "CNAME"}}
	var both [2]instance
	for i, namespace := range []string{"team-a", "team-b"} {
		own := ownership.Config{Registry: "txt", TXTOwnerID: config.TXTOwnerID}
		if namespaceSet {
			own.Namespace = namespace
		}
		dns := newExternalDNS(t, one(), config)
		dns.webhookRegistry = ownership.New(own)
		if i > 0 {
			dns.zones = both[0].zones
		}
		both[i] = instance{dns, namespace}
		both[i].restart(t)
	}
	return both
}

// restart starts the webhook without its history.
func (in *instance) restart(t *testing.T) {
	in.webhook = view.Switch{}
	in.configure(t, one())
}

// ingress returns an Ingress in the namespace of the instance.
func (in *instance) ingress(name, host, address string) object {
	ref := claim.Ref{Kind: "ingress", Namespace: in.namespace, Name: name}
	return object{
		claim:     &claim.Claim{Ref: ref, Hosts: []string{host}, Targets: []string{address}},
		endpoints: eps{endpoint.NewEndpoint(host, "A", address).WithLabel(endpoint.ResourceLabelKey, ref.String())},
	}
}

// existingHosts returns the hosts in the zone, with their addresses.
func (in *instance) existingHosts(t rapid.TB) map[string]string {
	zone, err := in.zones["public"].List(context.Background(), "example.org")
	if err != nil {
		t.Fatal(err)
	}
	hosts := map[string]string{}
	for _, r := range zone {
		if r.Type != "TXT" {
			hosts[r.Name] = r.Values[0]
		}
	}
	return hosts
}

// Two external-dns instances with one owner ID have a namespace each. Names with an object are kept, and other names are deleted. The
// configured namespace only matters if one webhook starts while names of the other instance exist.
func TestTwoInstancesWithOneOwnerID(t *testing.T) {
	for _, namespaceSet := range []bool{false, true} {
		t.Run(fmt.Sprintf("namespaces configured %t", namespaceSet), func(t *testing.T) {
			rapid.Check(t, func(rt *rapid.T) {
				both := twoInstances(t, namespaceSet)
				for i := range both {
					both[i].synchronize(rt)
				}
				before := map[string]string{}
				steps := []string{"create", "delete", "synchronize", "synchronize", "synchronize", "reload"}
				if namespaceSet {
					steps = append(steps, "restart")
				}
				for range rapid.IntRange(1, 30).Draw(rt, "steps") {
					in := &both[rapid.IntRange(0, 1).Draw(rt, "install")]
					name := rapid.SampledFrom([]string{"x", "y", "z"}).Draw(rt, "name")
					rest := slices.DeleteFunc(slices.Clone(in.objects), func(o object) bool { return o.claim.Name == name })
					switch rapid.SampledFrom(steps).Draw(rt, "step") {
					case "create":
						in.setObjects(append(rest, in.ingress(name, name+"."+in.namespace+".example.org", "10.0.0.1")))
					case "delete":
						in.setObjects(rest)
					case "synchronize":
						in.synchronize(rt)
					case "reload":
						in.configure(t, one())
					case "restart":
						in.restart(t)
					}
					now := in.existingHosts(rt)
					for _, o := range slices.Concat(both[0].objects, both[1].objects) {
						if host := o.claim.Hosts[0]; before[host] != "" && now[host] == "" {
							rt.Fatalf("%s was deleted, although %s exists; log:\n%s", host, o.claim, in.rig.log)
						}
					}
					before = now
				}

				want := map[string]string{}
				for i := range both {
					both[i].synchronize(rt)
					both[i].synchronize(rt)
					for _, o := range both[i].objects {
						want[o.claim.Hosts[0]] = o.claim.Targets[0]
					}
				}
				if got := both[0].existingHosts(rt); !maps.Equal(got, want) {
					rt.Errorf("the published records are %v, want %v", got, want)
				}
			})
		})
	}
}

// Without a configured namespace, the webhook detects the other instance when a deleted name is created again. That name is kept, and
// reported once. Other names are not affected.
func TestRecordsOfAnotherInstanceAreReported(t *testing.T) {
	r := start(t, one())
	published := func(name, object string) eps { // as external-dns creates and deletes it
		record := a(name, "192.0.2.1")
		ownershipRecord := owner("spoke-1", "a", name)
		record.Labels = endpoint.Labels{"owner": "spoke-1", "resource": object}
		return eps{record, ownershipRecord}
	}

	theirs := published("b.example.org", "ingress/team-b/b")
	ours := published("a.example.org", "ingress/team-a/a")
	otherInstancePublishes := func() {
		for _, e := range theirs {
			key := backend.Key{Name: e.DNSName, Type: e.RecordType}
			r.backends[0].Put("example.org", backend.RRset{Key: key, TTL: 5 * time.Minute, Values: []string{backend.Text(e.Targets[0])}})
		}
	}

	// Each synchronization consists of records, adjust and apply. The first deletion of their name is allowed, because it may be one of ours
	// whose object was deleted before the webhook started.
	otherInstancePublishes()
	r.records(t)
	r.adjust(t)
	r.apply(t, plan.Changes{Delete: theirs})

	// The name comes back, so it is kept from now on. Only the two changes of our record and its ownership record are made.
	otherInstancePublishes()
	for range 3 {
		r.records(t)
		r.adjust(t, a("a.example.org", "192.0.2.1"))
		err := r.Apply(t.Context(), &plan.Changes{Delete: theirs, Create: ours})
		const want = `2 of 4 changes made; view public: b.example.org A: not deleted: ` +
			`another external-dns instance with the same owner ID "spoke-1" created the record for ingress/team-b/b. ` +
			`Give each instance its own --txt-owner-id. If there is only one instance, restart this webhook (conflict)`
		if err == nil || err.Error() != want {
			t.Errorf("error %v, want %s", err, want)
		}
		r.records(t)
		r.adjust(t)
		err = r.Apply(t.Context(), &plan.Changes{Delete: slices.Concat(ours, theirs)})
		if err == nil || !strings.HasPrefix(err.Error(), "2 of 4 changes made") {
			t.Errorf("error %v", err) // the names of this instance are created and deleted
		}
	}
	if got := lines(r.records(t)); !strings.Contains(got, "b.example.org A 5m0s 192.0.2.1") || strings.Contains(got, "a.example.org A") {
		t.Errorf("the published records are\n%s", got)
	}
	if n := strings.Count(r.log.String(), `record="b.example.org A" kind=conflict`); n != 1 {
		t.Errorf("it is logged %d times:\n%s", n, r.log)
	}
}

// Any replica of an instance can delete the names that another replica has written.
func TestReplicasShareTheirRecords(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		both := twoInstances(t, noConfiguredNamespace)
		both[1].namespace = both[0].namespace
		var objects []object
		for range rapid.IntRange(1, 10).Draw(rt, "steps") {
			name := rapid.SampledFrom([]string{"x", "y", "z"}).Draw(rt, "name")
			objects = slices.DeleteFunc(slices.Clone(objects), func(o object) bool { return o.claim.Name == name })
			if address := rapid.SampledFrom([]string{"", "10.0.0.1", "10.0.0.2"}).Draw(rt, "address"); address != "" {
				objects = append(objects, both[0].ingress(name, name+".example.org", address))
			}
			first := rapid.IntRange(0, 1).Draw(rt, "first")
			second := 1 - first
			for _, i := range []int{first, second} {
				both[i].setObjects(objects)
				both[i].synchronize(rt)
			}
		}

		remaining := &both[rapid.IntRange(0, 1).Draw(rt, "left")]
		remaining.setObjects(nil)
		remaining.settle(rt)
		if got := remaining.existingHosts(rt); len(got) > 0 {
			rt.Errorf("these names are left: %v; log:\n%s", got, remaining.rig.log)
		}
	})
}

// An instance is removed, and its names remain. They are deleted after the other instance's webhook has restarted, unless that has a
// configured namespace.
func TestNamesOfARemovedInstance(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		namespaceSet := rapid.Bool().Draw(rt, "namespaceSet")
		both := twoInstances(t, namespaceSet)
		remaining, removed := &both[0], &both[1]
		remaining.synchronize(rt)
		removed.setObjects([]object{removed.ingress("www", "www.example.org", "10.0.0.1")})
		removed.synchronize(rt)
		remaining.synchronize(rt)
		if got := remaining.existingHosts(rt); len(got) != 1 {
			rt.Fatalf("the published records are %v", got)
		}
		remaining.restart(t)
		remaining.synchronize(rt)
		got := remaining.existingHosts(rt)
		isKept := len(got) == 1
		if wantKept := namespaceSet; isKept != wantKept {
			rt.Errorf("namespaces configured %t, the records after a restart are %v", namespaceSet, got)
		}
	})
}
