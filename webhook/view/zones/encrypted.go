package zones

import (
	"slices"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
)

// decrypted returns the records of a zone, with the ownership records decrypted. Decrypting takes much longer than listing, so values
// are reused from previous, which is the result of the last call for the zone.
func decrypted(records, previous []backend.RRset, registry ownership.Registry) []backend.RRset {
	if !registry.HasKey() {
		return records
	}
	known := map[string]string{} // the decrypted form of each stored value
	for i := range previous {
		if isOwnershipRecord(&previous[i]) {
			readable := previous[i].Values[0]
			known[ownership.Stored(readable)] = readable // a decrypted value still contains its ciphertext, which Stored extracts
		}
	}
	decrypt := func(value string) string {
		if readable, found := known[value]; found {
			return readable
		}
		return registry.Decrypt(value)
	}
	records = slices.Clone(records)
	for i := range records {
		if r := &records[i]; r.Type == endpoint.RecordTypeTXT {
			r.Values = converted(r.Values, decrypt)
		}
	}
	return records
}

// Stored returns a record of a Snapshot as its backend has it. r may be nil.
func Stored(r *backend.RRset) *backend.RRset {
	if r == nil || !isDecrypted(r) {
		return r
	}
	stored := *r
	stored.Values = converted(r.Values, ownership.Stored)
	slices.Sort(stored.Values)
	return &stored
}

// isDecrypted reports whether the webhook has decrypted a value of r. Only such a value differs from its stored form.
func isDecrypted(r *backend.RRset) bool {
	differsFromStored := func(value string) bool { return ownership.Stored(value) != value }
	return r.Type == endpoint.RecordTypeTXT && slices.ContainsFunc(r.Values, differsFromStored)
}

func isEncrypted(r *backend.RRset) bool {
	return r.Type == endpoint.RecordTypeTXT && slices.ContainsFunc(r.Values, ownership.Sealed)
}

func converted(values []string, convert func(string) string) []string {
	out := make([]string, len(values))
	for i, value := range values {
		out[i] = convert(value)
	}
	return out
}

// HasEncryptedOwner reports whether a record of a name has an ownership record that the webhook cannot decrypt.
func (r *Records) HasEncryptedOwner(view, name string) bool {
	v := r.views.ByName[view]
	for _, record := range r.RRsets(v, name) {
		if r.OwnerOf(v, record.Key).IsEncrypted() {
			return true
		}
	}
	return false
}
