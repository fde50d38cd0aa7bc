package view_test

import (
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend/apicall/apicalltest"
	"github.com/spokedns/spokedns/webhook/backend/chain"
	"github.com/spokedns/spokedns/webhook/backend/chain/chaintest"
	"github.com/spokedns/spokedns/webhook/backend/ownerstore"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/view/problem"
)

// homeLab is a cluster whose view internal is in a service without TXT records.
type homeLab struct {
	*externalDNS
	t       *testing.T
	service *chaintest.Peer
	peers   *chain.Peers
	store   *ownerstore.InMemory
}

func startHomeLab(t *testing.T, readsOwnership bool) *homeLab {
	service, listener := chaintest.New(), make(apicalltest.Pipes)
	service.Unlisted, service.DeletesFirst = "TXT", true
	server := &http.Server{Handler: service, ReadHeaderTimeout: time.Minute}
	go func() { _ = server.Serve(listener) }() // Close ends Serve
	t.Cleanup(func() {
		_ = server.Close()
		time.Sleep(time.Hour) // the provider finishes its requests
	})
	lab := &homeLab{t: t, service: service, peers: &chain.Peers{Dial: listener.Dial}, store: new(ownerstore.InMemory)}
	lab.restart(readsOwnership)
	return lab
}

// restart replaces the webhook and external-dns. Only the objects, the service and the store stay.
func (lab *homeLab) restart(readsOwnership bool) {
	before := lab.externalDNS
	lab.externalDNS = withOwnershipNames(lab.t, ownership.Config{TXTPrefix: "_owner-%{record_type}."})
	lab.readsOwnership = readsOwnership
	b, err := lab.peers.New(chain.Config{Provider: "pihole"}, nil, slog.New(slog.DiscardHandler))
	if err != nil {
		lab.t.Fatal(err)
	}
	lab.t.Cleanup(func() { _ = b.Close() })
	lab.zones["internal"] = ownerstore.New(b, lab.store, lab.webhookRegistry)
	if before != nil {
		lab.zones["public"] = before.zones["public"]
		lab.setObjects(before.objects)
	}
	lab.configure(lab.t, twoViewsWith(policy.Names{}))
}

func (lab *homeLab) byHand(label, typ string, values ...string) {
	lab.service.Put(chaintest.Endpoint{DNSName: label + ".example.org", RecordType: typ, Targets: values})
}

// request replaces the objects by those for "label type value", and synchronizes until all delays have ended.
func (lab *homeLab) request(records ...string) {
	var objects []object
	for _, r := range records {
		f := strings.Fields(r)
		o := host("home", f[1], f[0]+".example.org", f[2])
		o.claim.Targets = []string{f[2]}
		objects = append(objects, o)
	}
	lab.setObjects(objects)
	for range 3 {
		lab.settle(lab.t)
		time.Sleep(11 * time.Minute)
	}
}

func (lab *homeLab) want(what string, want ...string) {
	lab.t.Helper()
	var got []string
	for _, e := range lab.service.Held() {
		got = append(got, fmt.Sprint(strings.TrimSuffix(e.DNSName, ".example.org"), " ", e.RecordType, " ", strings.Join(e.Targets, ",")))
	}
	if !slices.Equal(got, want) {
		lab.t.Fatalf("%s: the service has %q, want %q\n%s", what, got, want, lab.rig.log)
	}
}

func (lab *homeLab) leavesNamesAlone() bool {
	return slices.ContainsFunc(lab.rig.Problems(), func(p problem.Problem) bool { return p.Kind == problem.NamesLeftAlone })
}

func TestAServiceWithoutTXTRecordsIsLikeAnyOther(t *testing.T) {
	onBothPaths(t, "life of a name", func(t *testing.T, readsOwnership bool) {
		lab := startHomeLab(t, readsOwnership)
		lab.byHand("nas", "A", "10.0.0.9")
		lab.request("app A 10.0.0.1", "nas A 10.0.0.1")
		lab.want("created", "app A 10.0.0.1", "nas A 10.0.0.9")
		if !lab.leavesNamesAlone() {
			t.Error("the manual record is not reported")
		}
		lab.request("app A 10.0.0.2")
		lab.want("changed", "app A 10.0.0.2", "nas A 10.0.0.9")
		lab.request("app CNAME nas.example.org")
		lab.want("replaced", "app CNAME nas.example.org", "nas A 10.0.0.9")
		lab.restart(readsOwnership)
		lab.request("other A 10.0.0.3")
		lab.want("deleted after a restart", "nas A 10.0.0.9", "other A 10.0.0.3")
		lab.byHand("other", "A")
		lab.request("other A 10.0.0.3")
		lab.want("restored", "nas A 10.0.0.9", "other A 10.0.0.3")
	})

	onBothPaths(t, "lost state", func(t *testing.T, readsOwnership bool) {
		lab := startHomeLab(t, readsOwnership)
		lab.request("gone A 10.0.0.1", "moved A 10.0.0.1", "same A 10.0.0.1")
		lab.store = new(ownerstore.InMemory)
		lab.restart(readsOwnership)
		lab.service.Applied()
		lab.request("same A 10.0.0.1")
		if changes := lab.service.Applied(); len(changes) > 0 || lab.leavesNamesAlone() {
			t.Errorf("the service has got %v, and the problems are %v", changes, lab.rig.Problems())
		}
		lab.request("moved A 10.0.0.2", "same A 10.0.0.2")
		lab.want("only the equal record is ours", "gone A 10.0.0.1", "moved A 10.0.0.1", "same A 10.0.0.2")
		lab.request("moved A 10.0.0.1")
		lab.request("new A 10.0.0.1")
		lab.want("both have left with their objects", "gone A 10.0.0.1", "new A 10.0.0.1")
	})

	onBothPaths(t, "manual records", func(t *testing.T, readsOwnership bool) {
		lab := startHomeLab(t, readsOwnership)
		lab.request("edited A 10.0.0.1", "extended A 10.0.0.1", "swapped A 10.0.0.1")
		lab.byHand("edited", "A", "10.0.0.9")
		lab.byHand("equal", "A", "10.0.0.1")
		lab.byHand("extended", "A", "10.0.0.1", "10.0.0.9")
		lab.byHand("swapped", "A")
		lab.byHand("swapped", "CNAME", "nas.example.org")
		manual := []string{"edited A 10.0.0.9", "equal A 10.0.0.1", "extended A 10.0.0.1,10.0.0.9", "swapped CNAME nas.example.org"}
		for _, address := range []string{"10.0.0.1", "10.0.0.1", "10.0.0.2"} {
			lab.request("edited A "+address, "equal A "+address, "extended A "+address, "swapped A "+address)
			lab.want("requested with "+address, manual...)
			lab.restart(readsOwnership)
		}
		lab.request("zebra A 10.0.0.1")
		lab.want("no longer requested", append(manual, "zebra A 10.0.0.1")...)
	})

	onBothPaths(t, "unsupported records", func(t *testing.T, readsOwnership bool) {
		lab := startHomeLab(t, readsOwnership)
		lab.request("app A 10.0.0.1", "text TXT hello", "*.apps A 10.0.0.1")
		lab.want("only the address", "app A 10.0.0.1")
		// Without the wildcard, clients get another answer. The text is in the public view, which is no problem.
		if log := lab.rig.log.String(); !strings.Contains(log, "wildcard names are not supported") || strings.Contains(log, "type TXT is not") {
			t.Errorf("want only a warning about the wildcard:\n%s", log)
		}
		isExplained := func(n status.Name) bool {
			return n.View == "internal" && strings.Contains(n.Why, "stores no TXT records")
		}
		if names := lab.rig.Explain("text.example.org"); !slices.ContainsFunc(names, isExplained) {
			t.Errorf("the internal view lacks the reason: %+v", names)
		}
	})
}
