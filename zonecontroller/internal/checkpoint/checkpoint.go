// Package checkpoint stores what the controller must know about a DNSZone after all objects were restored from a backup, with new
// UIDs and creation times, and without their statuses.
//
// A checkpoint consists of numbered ConfigMaps beside the ledger. Their names depend only on the DNSZone's namespace, name and zoneName,
// so that they are found without a listing of ConfigMaps. An index for each zoneName lets DNSZones with other names find them.
package checkpoint

import (
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"math"
	"reflect"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/content"
	"github.com/spokedns/spokedns/zonecontroller/internal/limit"
	"github.com/spokedns/spokedns/zonecontroller/internal/recall"
	"github.com/spokedns/spokedns/zonecontroller/internal/zonelock"
	"github.com/spokedns/spokedns/zonecontroller/ledger"
)

// Zone is the part of a checkpoint that is about the whole zone.
type Zone struct {
	UID     types.UID `json:"uid"`    // UID of the DNSZone for which the checkpoint was written
	Ledger  types.UID `json:"ledger"` // identifies the ledger (the list of published RRsets): the DNSZone's first UID
	Servers []Server  `json:"servers,omitempty"`
	Signing
	Missing Missing `json:"missing,omitzero"`
	// LastPrimaries have served the zone last. They are only set while Servers has no primary that has served it.
	LastPrimaries []Server `json:"lastPrimaries,omitempty"`
	// RenamedTo are the DNSZones that already had the zone's DNSRecords when the DNSZone with UID left the zone.
	RenamedTo []types.UID `json:"renamedTo,omitempty"`
	// FormerVersions are digests of the RRsets that the controller has last deleted or replaced.
	FormerVersions []string `json:"formerVersions,omitempty"`
	// Block says that the records without a DNSRecord stay until a confirmation.
	Block limit.Block `json:"block,omitzero"`
	// Tenures say who has the hosts that have changed hands, and who may return. They are the result of Fitting.
	Tenures content.Tenures `json:"tenures,omitempty"`
	// Deletions are the DNSRecords that were deleted recently. They are the result of FittingDeletions.
	Deletions recall.State `json:"-"`

	// The values of selectors and of recordNamespaces that were last applied completely.
	ServerReferences []string `json:"serverReferences,omitempty"`
	RecordReferences []string `json:"recordReferences,omitempty"`
}

// Places returns all servers that may have the zone.
func (z Zone) Places() []Server { return slices.Concat(z.Servers, z.LastPrimaries) }

// Missing says since when a DNSZone that continues the checkpoint of another one has waited for DNSRecords.
type Missing struct {
	For   types.UID `json:"for"` // the waiting DNSZone; a further restore begins another wait
	Since time.Time `json:"since"`
}

// Signing is the state of a zone's DNSSEC.
type Signing struct {
	Policy    string   `json:"dnssecPolicy,omitempty"` // the last policy that all primaries have accepted
	Announced []string `json:"dsRecords,omitempty"`    // the DS records that the parent zone is assumed to have
	Signer    string   `json:"signer,omitempty"`       // the primary that the secondaries follow, also without DNSSEC
}

// Server is a DNSServer that has the zone, or may have it.
type Server struct {
	Name   string        `json:"name"`
	Role   v1alpha1.Role `json:"role"`
	Serial uint32        `json:"serial,omitempty"` // a serial that the server has served; 0 if it has never served the zone
	Location
	OwnsApex bool `json:"ownsApex,omitempty"` // the controller has created the SOA and the NS records there
}

// Location is where a DNSServer last had the zone with all records.
type Location struct {
	Address  string    `json:"address,omitempty"`
	Identity string    `json:"identity,omitempty"` // the address and the control channel, which distinguishes the views of a server
	TSIG     string    `json:"tsig,omitempty"`     // name of the Secret
	Selector string    `json:"selector,omitempty"` // the serverSelector that has selected it, which describes the zone's audience
	LeftAt   time.Time `json:"leftAt,omitzero"`    // since when the DNSServer is another machine
}

// Records contains the last published version of each DNSRecord.
type Records = map[types.NamespacedName]backend.RRset

// Store reads checkpoints from the ConfigMaps of a namespace.
type Store struct {
	client    client.Client
	namespace string
	indexing  zonelock.Locks // DNSZones with one zone name share an index
}

// NewStore returns a store. The client must not have a cache. If it is nil, nothing is read or written.
func NewStore(c client.Client, namespace string) *Store {
	return &Store{client: c, namespace: namespace}
}

// Checkpoint is the checkpoint of one DNSZone. It is not safe for concurrent use.
type Checkpoint struct {
	store  *Store
	owner  types.NamespacedName // the DNSZone; the name of a detached checkpoint has a suffix
	name   string               // the zone's name in DNS
	prefix string
	zone   Zone
	parts  []*part

	isIndexed bool // Save has added it to the index
}

// part is one ConfigMap. The first one also contains the Zone.
type part struct {
	records Records
	size    int  // approximate size of the records in bytes
	changed bool // the part has unsaved changes
}

// partSize is the size up to which a part gets more records. A changed record causes a write of its part.
const partSize = 64 << 10

// Open reads the checkpoint of a DNSZone. If it has none, Exists reports false.
func (s *Store) Open(ctx context.Context, z *v1alpha1.DNSZone) (*Checkpoint, error) {
	const allParts = math.MaxInt
	return s.read(ctx, z, allParts)
}

// Zone reads only the part of a checkpoint that is about the whole zone.
func (s *Store) Zone(ctx context.Context, z *v1alpha1.DNSZone) (Zone, error) {
	const maxParts = 1
	c, err := s.read(ctx, z, maxParts)
	if err != nil {
		return Zone{}, err
	}
	return c.zone, nil
}

func (s *Store) read(ctx context.Context, z *v1alpha1.DNSZone, maxParts int) (*Checkpoint, error) {
	sum := sha256.Sum256([]byte(z.Namespace + "/" + z.Name + "/" + z.Spec.ZoneName))
	c := &Checkpoint{store: s, prefix: fmt.Sprintf("spokedns-checkpoint-%x", sum[:16]), zone: Zone{UID: z.UID, Ledger: z.UID}}
	c.owner, c.name = client.ObjectKeyFromObject(z), z.Spec.ZoneName
	if s.client == nil {
		return c, nil
	}
	for i := range maxParts {
		cm := c.object(i)
		err := s.client.Get(ctx, client.ObjectKeyFromObject(cm), cm)
		if apierrors.IsNotFound(err) {
			break
		}
		if err == nil {
			err = c.decode(cm.Data)
		}
		if err != nil {
			return nil, c.failed("read", i, err)
		}
	}
	return c, nil
}

// Exists reports whether the checkpoint was ever saved.
func (c *Checkpoint) Exists() bool { return len(c.parts) > 0 }

// Owner returns the name of the DNSZone for which the checkpoint was written.
func (c *Checkpoint) Owner() types.NamespacedName {
	name, _, _ := strings.Cut(c.owner.Name, detachedSeparator)
	return types.NamespacedName{Namespace: c.owner.Namespace, Name: name}
}

// Zone returns the part that is about the whole zone.
func (c *Checkpoint) Zone() Zone { return c.zone }

// Records returns a copy of the published versions.
func (c *Checkpoint) Records() Records {
	all := Records{}
	for _, p := range slices.Backward(c.parts) { // after an interrupted Save, two parts can have a record; the first part wins
		maps.Copy(all, p.records)
	}
	return all
}

// Save replaces the content, and writes the parts that have changed. After an error, the next call writes them.
func (c *Checkpoint) Save(ctx context.Context, zone Zone, records Records) error {
	if !c.Exists() {
		c.parts = []*part{{records: Records{}, changed: true}}
	}
	if !reflect.DeepEqual(zone, c.zone) {
		c.zone = zone
		c.parts[0].changed = true
	}
	c.distribute(records)
	for i, p := range c.parts {
		if !p.changed || c.store.client == nil {
			continue
		}
		if err := c.write(ctx, i); err != nil {
			return c.failed("write", i, err)
		}
		p.changed = false
	}
	if c.isIndexed {
		return nil
	}
	err := c.setIndexed(ctx, true)
	c.isIndexed = err == nil
	return err
}

// distribute puts records into the parts. A record stays in its part as long as that has room for it.
func (c *Checkpoint) distribute(records Records) {
	placed := make(map[types.NamespacedName]bool, len(records))
	for _, p := range c.parts {
		p.update(records, placed)
	}

	// New records, and those that have outgrown their part, fill up the parts in order.
	filling := 0
	for id, set := range records {
		if placed[id] {
			continue
		}
		for !c.parts[filling].tryAdd(id, set) {
			filling++
			if filling == len(c.parts) {
				c.parts = append(c.parts, &part{records: Records{}})
			}
		}
	}
}

// update replaces the part's records with their wanted versions, and marks those that stay in the part as placed.
func (p *part) update(wanted Records, placed map[types.NamespacedName]bool) {
	// A changed record is removed and added again. A loop over the map itself could then visit it twice.
	for id, old := range maps.Clone(p.records) {
		next, isWanted := wanted[id]
		isUnchanged := old.Key == next.Key && old.TTL == next.TTL && slices.Equal(old.Values, next.Values)
		switch {
		case !isWanted || placed[id]: // after an interrupted Save, an earlier part can have the record, too
			p.remove(id)
		case isUnchanged:
			placed[id] = true
		default:
			p.remove(id)
			placed[id] = p.tryAdd(id, next)
		}
	}
}

func (p *part) remove(id types.NamespacedName) {
	p.size -= sizeOf(id, p.records[id])
	delete(p.records, id)
	p.changed = true
}

// tryAdd adds a record if the part has room for it. An empty part has room for any record.
func (p *part) tryAdd(id types.NamespacedName, set backend.RRset) bool {
	size := p.size + sizeOf(id, set)
	if size > partSize && len(p.records) > 0 {
		return false
	}
	p.records[id] = set
	p.size = size
	p.changed = true
	return true
}

func sizeOf(id types.NamespacedName, set backend.RRset) int {
	const (
		lineOverhead  = 16 // an estimate for the type, the TTL and the separators
		valueOverhead = 3  // two quotes and a space
	)
	size := len(id.Namespace) + len(id.Name) + len(set.Name) + lineOverhead
	for _, value := range set.Values {
		size += len(value) + valueOverhead
	}
	return size
}

// write replaces a ConfigMap without a precondition, because only the leader writes it, and its state is the latest.
func (c *Checkpoint) write(ctx context.Context, i int) error {
	cm := c.object(i)
	var err error
	if cm.Data, err = c.encode(i); err != nil {
		return err
	}
	err = c.store.client.Update(ctx, cm)
	if apierrors.IsNotFound(err) {
		err = c.store.client.Create(ctx, cm)
	}
	return err
}

// Drop deletes the checkpoint. The first part is deleted last, so that the next process finds the remaining parts after an interruption.
func (c *Checkpoint) Drop(ctx context.Context) error {
	for i := len(c.parts) - 1; i >= 0 && c.store.client != nil; i-- {
		if err := c.store.client.Delete(ctx, c.object(i)); client.IgnoreNotFound(err) != nil {
			return c.failed("delete", i, err)
		}
	}
	c.parts, c.isIndexed = nil, false
	return c.setIndexed(ctx, false)
}

func (c *Checkpoint) object(i int) *corev1.ConfigMap {
	return &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{
		Namespace: c.store.namespace, Name: fmt.Sprintf("%s-%d", c.prefix, i), Labels: map[string]string{ledger.LabelZone: string(c.zone.Ledger)},
	}}
}

func (c *Checkpoint) failed(action string, i int, err error) error {
	return fmt.Errorf("checkpoint: %s ConfigMap %s/%s: %w", action, c.store.namespace, c.object(i).Name, err)
}
