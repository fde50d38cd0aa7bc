package zones

import (
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/spokedns/spokedns/webhook/backend"
)

// Identity is what the webhook has learned about the owner of its records, beyond the configuration and the zones. It survives a reload.
// It is safe for concurrent use, and takes no other lock while it holds its own.
type Identity struct {
	mu      sync.RWMutex
	usedIDs map[string]bool       // the owner IDs that external-dns has used since it started
	written map[rrsetContent]bool // for --registry=crd: the RRsets that this process has written
}

// rrsetContent is an RRset with its values. It is not hashed: if two RRsets had the same hash, external-dns could delete a record that it
// does not own.
type rrsetContent struct {
	backend.Key
	view, values string
}

func contentOf(v *View, r *backend.RRset) rrsetContent {
	return rrsetContent{r.Key, v.Name, strings.Join(r.Values, "\x00")}
}

// NewIdentity returns an Identity that has learned nothing yet.
func NewIdentity() *Identity {
	return &Identity{usedIDs: map[string]bool{}, written: map[rrsetContent]bool{}}
}

// NoteUsed stores an owner ID that external-dns has sent with a change, and reports whether it is new.
func (i *Identity) NoteUsed(id string) (isNew bool) {
	if i.HasUsed(id) {
		return false
	}
	i.mu.Lock()
	defer i.mu.Unlock()
	i.usedIDs[id] = true
	return true
}

// HasUsed reports whether external-dns has used an owner ID since it started.
func (i *Identity) HasUsed(id string) bool {
	i.mu.RLock()
	defer i.mu.RUnlock()
	return i.usedIDs[id]
}

// UsedIDs returns the owner IDs that external-dns has used since it started, sorted.
func (i *Identity) UsedIDs() []string {
	i.mu.RLock()
	defer i.mu.RUnlock()
	return slices.Sorted(maps.Keys(i.usedIDs))
}

// ForgetUsedIDs is called when external-dns starts, because its owner ID may have changed.
func (i *Identity) ForgetUsedIDs() {
	i.mu.Lock()
	defer i.mu.Unlock()
	clear(i.usedIDs)
}

// NoteWritten makes an RRset ours for as long as it has these values.
func (i *Identity) NoteWritten(v *View, r *backend.RRset) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.written[contentOf(v, r)] = true
}

// ForgetWritten undoes NoteWritten.
func (i *Identity) ForgetWritten(v *View, r *backend.RRset) {
	i.mu.Lock()
	defer i.mu.Unlock()
	delete(i.written, contentOf(v, r))
}

// wrote reports whether this process has written an RRset. r may be nil.
func (i *Identity) wrote(v *View, r *backend.RRset) bool {
	i.mu.RLock()
	defer i.mu.RUnlock()
	return r != nil && i.written[contentOf(v, r)]
}

// Identity returns what the webhook has learned about the owner of its records.
func (z *Lister) Identity() *Identity { return z.identity }

// Identity returns the Identity of the Lister that has read the records.
func (r *Records) Identity() *Identity { return r.identity }
