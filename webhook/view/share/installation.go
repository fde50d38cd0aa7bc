package share

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"net/url"
	"strings"
	"time"

	"github.com/spokedns/spokedns/internal/dnsname"
	"github.com/spokedns/spokedns/webhook/backend"
)

// A zone can have two kinds of heartbeats. Those for shared names are values of a TXT record that all clusters write. Those in this file
// also describe an installation, and each owner ID has its own TXT record: in a common one, forty values would exceed the size of a record
// set in Azure, and concurrent writes would conflict.

// installationHeader begins the value of an installation's record: "spokedns-cluster/2 owner=… cluster=… version=… at=…". The value has no
// quotes, which some providers do not return as they were written.
const installationHeader = heartbeatKind + "2 "

// Installation is what the last heartbeat of an owner ID says.
type Installation struct {
	Owner    string
	Cluster  string    // the identity of its cluster; "" if it only writes heartbeats for shared names
	Version  string    // of its webhook; "" if Cluster is ""
	LastSeen time.Time // by its own clock; zero without a heartbeat

	txt    *backend.RRset // nil if Cluster is ""
	isCopy bool           // another cluster has the heartbeat of its owner ID
}

const (
	// InstallationTimeout is how long an installation counts as running after its last heartbeat.
	InstallationTimeout = time.Hour
	// SilentAfter is the time without a heartbeat after which a cluster has probably been removed.
	SilentAfter = 24 * time.Hour
)

// PresenceAt returns what the age of the heartbeat shows. Gone means that it is older than SilentAfter.
func (i Installation) PresenceAt(now time.Time) Presence {
	age := now.Sub(i.LastSeen)
	switch {
	case i.LastSeen.IsZero():
		return Unknown
	case age < InstallationTimeout:
		return Running
	case age < SilentAfter:
		return Late
	}
	return Gone
}

// Record returns the installation's own TXT record, or nil if it has none.
func (i Installation) Record() *backend.RRset { return i.txt }

// installationKey returns the key of an owner's TXT record. An owner ID can be any text, so the name has its hash. The first label is one
// that all releases reserve. domain is the zone, unless the cluster may only write a part of it.
func installationKey(owner, domain string) backend.Key {
	const hashBytesInName = 6
	hash := sha256.Sum256([]byte(owner))
	return backend.Key{Name: fmt.Sprintf("%s._%x.%s", heartbeatsLabel, hash[:hashBytesInName], domain), Type: "TXT"}
}

func (i Installation) key(domain string) backend.Key {
	if i.isCopy {
		return installationKey(i.Owner+" "+i.Cluster, domain)
	}
	return installationKey(i.Owner, domain)
}

func (i Installation) encode(domain string) *backend.RRset {
	value := fmt.Sprintf("%sowner=%s cluster=%s version=%s at=%s", installationHeader,
		url.PathEscape(i.Owner), url.PathEscape(i.Cluster), url.PathEscape(i.Version), i.LastSeen.UTC().Format(time.RFC3339))
	return &backend.RRset{Key: i.key(domain), Values: []string{value}}
}

// decodeInstallation reads the result of encode. It ignores fields that a later release may add.
func decodeInstallation(txt *backend.RRset, zone string) (i Installation, ok bool) {
	if len(txt.Values) != 1 {
		return i, false
	}
	text, hasHeader := strings.CutPrefix(txt.Values[0], installationHeader)
	fields := map[string]string{}
	for field := range strings.FieldsSeq(text) {
		name, value, _ := strings.Cut(field, "=")
		fields[name], _ = url.PathUnescape(value) // an invalid value counts as missing
	}
	at, err := time.Parse(time.RFC3339, fields["at"])
	i = Installation{Owner: fields["owner"], Cluster: fields["cluster"], Version: fields["version"], LastSeen: at, txt: txt}
	isComplete := hasHeader && err == nil && i.Cluster != ""
	i.isCopy = txt.Key != i.key(i.domain())
	return i, isComplete && backend.InZone(i.domain(), zone) && txt.Key == i.key(i.domain())
}

// domain returns the domain in which the installation has its TXT record.
func (i Installation) domain() string { return dnsname.Parent(dnsname.Parent(i.txt.Name)) }

// IsHeartbeat reports whether a name is that of an installation's TXT record.
func IsHeartbeat(name string) bool { return strings.HasPrefix(name, heartbeatsLabel+"._") }

// addInstallation stores an installation. If an owner has several, all clusters choose the same one, and prefer that of the whole zone.
func (z *Zone) addInstallation(i Installation) {
	if i.isCopy {
		z.copies = append(z.copies, i)
		return
	}
	other, hasOther := z.installations[i.Owner]
	if !hasOther || cmp.Or(len(i.txt.Name)-len(other.txt.Name), strings.Compare(i.txt.Name, other.txt.Name)) < 0 {
		z.installations[i.Owner] = i
	}
}

// OwnInstallation returns the installation that has this cluster's owner ID, if it has its own TXT record. It can be another cluster.
func (z *Zone) OwnInstallation() (_ Installation, found bool) {
	return z.InstallationOf(z.registry.Owner())
}

// InstallationOf returns the installation with an owner ID, if it has its own TXT record.
func (z *Zone) InstallationOf(owner string) (_ Installation, found bool) {
	i, found := z.installations[owner]
	return i, found
}

// Installations returns all installations with a heartbeat in the zone, by their owner IDs.
func (z *Zone) Installations() map[string]Installation {
	all := maps.Clone(z.installations)
	// A heartbeat for shared names also counts, if it is newer or the only one.
	for owner := range z.heartbeats.values {
		i := all[owner]
		at := z.heartbeats.lastOf(owner)
		if at.After(i.LastSeen) {
			i.Owner = owner
			i.LastSeen = at
			all[owner] = i
		}
	}
	return all
}

// HasOtherClusters reports whether another owner ID has a heartbeat or a shared name in the zone.
func (z *Zone) HasOtherClusters() bool {
	owners := z.clusters()
	for owner := range z.installations {
		owners[owner] = true
	}
	delete(owners, z.registry.Owner())
	return len(owners) > 0
}
