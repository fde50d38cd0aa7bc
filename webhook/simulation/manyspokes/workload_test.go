package manyspokes

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/spokedns/spokedns/webhook/backend"
)

// firewall is the public address in the examples.
const firewall = "203.0.113.10"

type fields = map[string]any

// ingress is an object with one host. Every fifth is public.
type ingress struct {
	spoke, number int
	address       string
	subzone       string // the labels between the host's first one and the zone, with a dot at the end
	isInternal    bool   // whatever its number is
	isPaused      bool
}

func ownerOf(spoke int) string { return fmt.Sprint("spoke-", spoke) }

// infixOf returns what all hosts of a spoke contain. In a sorted listing, those of all spokes alternate.
func infixOf(spoke int) string { return "-" + ownerOf(spoke) + "." }

func (i ingress) name() string     { return fmt.Sprint("app", i.number) }
func (i ingress) host() string     { return i.name() + infixOf(i.spoke) + i.subzone + zone }
func (i ingress) resource() string { return "ingress/team/" + i.name() }
func (i ingress) isPublic() bool   { return i.number%5 == 0 && !i.isInternal }

// addresses returns its address by the kind of zone.
func (i ingress) addresses() map[string]string {
	if i.isPublic() {
		return map[string]string{private: i.address, public: firewall}
	}
	return map[string]string{private: i.address}
}

func (i ingress) object() *unstructured.Unstructured {
	class := "internal"
	if i.isPublic() {
		class = public
	}
	metadata := fields{"namespace": "team", "name": i.name(), "uid": i.host()}
	if i.isPaused {
		metadata["annotations"] = fields{"external-dns.alpha.kubernetes.io/webhook-pause": "incident"}
	}
	address := fields{"ip": i.address}
	if typeOf(i.address) == "CNAME" {
		address = fields{"hostname": i.address}
	}
	return &unstructured.Unstructured{Object: fields{
		"apiVersion": "networking.k8s.io/v1", "kind": "Ingress",
		"metadata": metadata,
		"spec":     fields{"ingressClassName": class, "rules": []any{fields{"host": i.host()}}},
		"status":   fields{"loadBalancer": fields{"ingress": []any{address}}},
	}}
}

// typeOf returns the type of the record for an IPv4 address or a host name.
func typeOf(address string) string {
	if _, err := netip.ParseAddr(address); err != nil {
		return "CNAME"
	}
	return "A"
}

// ownership returns the record that makes a spoke the owner of the host's A record.
func (i ingress) ownership(spoke int) backend.RRset {
	text := "heritage=external-dns,external-dns/owner=" + ownerOf(spoke) + ",external-dns/resource=" + i.resource()
	return rrset("_owner-a."+i.host(), "TXT", text)
}

// change creates, changes or deletes an Ingress.
type change struct {
	at       time.Duration
	old, new *ingress // old is nil for a creation, and new for a deletion
}

// workload is the objects of all spokes, and their changes.
type workload struct {
	existing [][]ingress // by spoke
	changes  []change
	values   values              // nil is longExample
	edit     func(config fields) // changes the example; it may be nil
}

// newWorkload returns changes at random times. Half of them are new names, a quarter new addresses, and a quarter deletions. The first
// Ingress of a spoke is never changed. The sizes come from the flags -spokes, -names, -changes and -period.
func newWorkload() workload {
	w := workload{existing: make([][]ingress, *spokes)}
	for n := range *names {
		spoke := n % *spokes
		w.existing[spoke] = append(w.existing[spoke], ingress{spoke: spoke, number: n / *spokes, address: "10.0.0.1"})
	}

	// Each change of an existing Ingress takes it from the spoke's next group, so that none is changed twice.
	const groupSize = 5 // one of them is public
	usedGroups := make([]int, *spokes)
	takeExisting := func(spoke, n int) *ingress {
		changeable := w.existing[spoke][1:]
		group := changeable[groupSize*usedGroups[spoke]:]
		usedGroups[spoke]++
		return &group[n%groupSize]
	}

	random := rand.New(rand.NewPCG(1, 1))
	for n := range *changes {
		spoke := random.IntN(*spokes)
		c := change{at: time.Duration(random.Int64N(int64(*period)))}
		switch n % 4 {
		case 0, 2: // a new name
			c.new = &ingress{spoke: spoke, number: *names + n, address: "10.0.0.1"}
		case 1: // a new address
			c.old = takeExisting(spoke, n)
			c.new = &ingress{spoke: spoke, number: c.old.number, address: "10.0.0.2"}
		case 3: // a deletion
			c.old = takeExisting(spoke, n)
		}
		w.changes = append(w.changes, c)
	}
	return w
}

// fill puts the records of the existing objects into the zones.
func (w workload) fill(c *cloud) {
	for _, i := range slices.Concat(w.existing...) {
		for kind, address := range i.addresses() {
			c.put(kind, rrset(i.host(), "A", address))
			c.put(kind, i.ownership(i.spoke))
		}
	}
}
