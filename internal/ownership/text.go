package ownership

import (
	"encoding/base64"
	"fmt"
	"iter"
	"strings"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/ownername"
)

// Records yields the name and type of all records to which an ownership record may belong. Its name, txtName, consists of
// external-dns's prefix, which ends with the type, and the record's name: owner-a-www.example.org yields www.example.org and A.
// Before v0.12 the prefix had no type, so txtName itself comes first, with the type "". The caller must check which record exists.
func Records(txtName string) iter.Seq2[string, string] {
	return func(yield func(name, typ string) bool) {
		if !yield(txtName, "") {
			return
		}
		for r := range ownername.Readings(txtName, ownername.Prefixed) {
			if r.IsLiteral() && !yield(r.Host, r.Type) {
				return
			}
		}
	}
}

// WithAnyAffix yields the records to which an ownership record with this name could belong, with any --txt-prefix, --txt-suffix and
// --txt-wildcard-replacement. Most of them do not exist.
func WithAnyAffix(txtName string) iter.Seq2[string, string] {
	return typedRecords(ownername.Readings(txtName, ownername.Unusual))
}

// MayNoteType reports whether an ownership record with this name could belong to a record of a type, with any affix.
func MayNoteType(txtName, typ string) bool {
	for _, records := range []iter.Seq2[string, string]{Records(txtName), WithAnyAffix(txtName)} {
		for _, found := range records {
			if found == typ {
				return true
			}
		}
	}
	return false
}

func typedRecords(readings iter.Seq[ownername.Reading]) iter.Seq2[string, string] {
	return func(yield func(name, typ string) bool) {
		for r := range readings {
			if r.Type != ownername.AnyType && !yield(r.Host, r.Type) {
				return
			}
		}
	}
}

// Types returns the record types that have ownership records.
func Types() []string {
	types := ownername.Types()
	return types[:]
}

// TextName returns the name of a record's ownership record.
func (r Registry) TextName(name, typ string) string { return r.format.Name(name, typ) }

// UntypedTextName returns the name of a host's ownership record in the format without a record type, which external-dns wrote until v0.17.
func (r Registry) UntypedTextName(name string) string { return r.format.Name(name, ownername.AnyType) }

// Notes reports whether txtName can be the name of the ownership record for a host's record with a type, or with any type if typ is "".
// Clusters with a common zone can have different prefixes and suffixes. Notes recognizes every affix that is separated from the host by a
// hyphen, a dot or an underscore.
func (r Registry) Notes(txtName, host, typ string) bool {
	isAmong := func(records iter.Seq2[string, string]) bool {
		for name, found := range records {
			if name == host && (typ == ownername.AnyType || typ == found) {
				return true
			}
		}
		return false
	}
	isConfigured := typ != ownername.AnyType && r.TextName(host, typ) == txtName // also for a type that Types lacks
	return isConfigured || isAmong(typedRecords(r.format.Readings(txtName))) || isAmong(WithAnyAffix(txtName))
}

// HasUnderscoreNames reports whether the names of ownership records contain an underscore, as in _owner-a.www, so that no host can have the
// same name.
func (r Registry) HasUnderscoreNames() bool { return r.underscore }

// NotedAt yields the name and type of all records whose ownership record has this name. It is the inverse of TextName.
func (r Registry) NotedAt(txtName string) iter.Seq2[string, string] {
	return typedRecords(r.Format().Readings(txtName))
}

// Format returns how the external-dns names its ownership records, or the zero Format if it writes none.
func (r Registry) Format() ownername.Format {
	if !r.UsesTXTRecords() {
		return ownername.Format{}
	}
	return r.format
}

// Text returns the shortest value of an ownership record of the external-dns.
func (r Registry) Text() string { return "heritage=external-dns,external-dns/owner=" + r.owner }

// TakenOver is a label in the ownership record of a record that another program had created. external-dns keeps the label until it writes
// the ownership record again.
const TakenOver = "taken-over"

// KeepsProperties is a label in the ownership record of a record that had settings of its DNS service when it was taken over, such as
// Cloudflare's proxy. The webhook keeps these settings and the label.
const KeepsProperties = "keeps-properties"

// MayMigrate is a label of existing records whose owner ID external-dns may have to replace. It is in no ownership record.
const MayMigrate = "may-migrate"

// OwnerOf returns the owner that external-dns stores in a record, or "" if the record is not an ownership record or is encrypted.
func OwnerOf(typ string, values []string) string {
	if typ == endpoint.RecordTypeTXT {
		for _, text := range values {
			if owner := Of(text); owner != "" {
				return owner
			}
		}
	}
	return ""
}

// Noted reports whether a record is an ownership record.
func Noted(typ string, values []string) bool { return OwnerOf(typ, values) != "" }

// Sealed reports whether a TXT value may be an encrypted ownership record: it is Base64, and longer than the tokens with which services
// verify domains.
func Sealed(text string) bool {
	const shortest = 64 // a nonce, a checksum, and the shortest value
	sealed, err := base64.StdEncoding.DecodeString(text)
	return err == nil && len(sealed) >= shortest
}

// Inner returns a TXT value without its surrounding quotes. external-dns writes ownership records with quotes, and does not escape inner
// quotes, which an owner ID can contain.
func Inner(text string) string {
	if len(text) > 1 && text[0] == '"' && text[len(text)-1] == '"' {
		return text[1 : len(text)-1]
	}
	return text
}

// Labels returns the labels in an ownership record as external-dns reads them, or nil for other values.
func Labels(text string) endpoint.Labels {
	if Of(text) == "" {
		return nil
	}
	labels := endpoint.Labels{}
	if !ReadLabels(labels, text) {
		return nil
	}
	return labels
}

// ReadLabels adds the labels in an ownership record to a map. So the caller can reuse the map: 100,000 new maps would need more time than
// the rest of the response to external-dns. ok is true if the value has heritage=external-dns, and no other heritage.
func ReadLabels(labels endpoint.Labels, text string) (ok bool) {
	const heritage = "external-dns"
	for token := range strings.SplitSeq(Inner(text), ",") {
		key, value, found := strings.Cut(token, "=")
		switch {
		case !found:
			continue
		case key == "heritage":
			if value != heritage {
				return false
			}
			ok = true
		case strings.HasPrefix(key, heritage):
			labels[strings.TrimPrefix(key, heritage+"/")] = value
		}
	}
	return ok
}

// CheckNameLength returns an error if the name of a record's ownership record would be too long for DNS. external-dns would create the
// record without an ownership record, and never delete it.
func (r Registry) CheckNameLength(name, typ string) error {
	first, _, _ := strings.Cut(name, ".")
	if r.kind != "txt" || len(name)+r.maxAddedLength <= maxLabel { // nearly all names are this short
		return nil
	}
	const shownLength = 24
	text := r.TextName(name, typ)
	for label := range strings.SplitSeq(text, ".") {
		if over := len(label) - maxLabel; over > 0 {
			return fmt.Errorf("external-dns could not create its ownership record: %s… would be too long for a name; "+
				"must have at most %d characters before the first dot, not %d, "+
				"or --txt-prefix must end with a dot, as _owner-%%{record_type}. does",
				text[:min(len(text), shownLength)], len(first)-over, len(first))
		}
	}
	if over := len(text) - maxName; over > 0 {
		return fmt.Errorf("external-dns could not create its ownership record, whose name would be too long; "+
			"choose a name with %d characters less", over)
	}
	return nil
}

// Maximum lengths in DNS (RFC 1035).
const (
	maxLabel = 63
	maxName  = 253
)
