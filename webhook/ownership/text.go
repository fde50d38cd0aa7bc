package ownership

import (
	"encoding/base64"
	"fmt"
	"iter"
	"slices"
	"strings"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/registry/mapper"
)

// Records yields the name and type of all records to which an ownership record may belong. Its name, txtName, consists of
// external-dns's prefix, which ends with the type, and the record's name: owner-a-www.example.org yields www.example.org and A.
// Before v0.12 the prefix had no type, so txtName itself comes first, with the type "". The caller must check which record exists.
func Records(txtName string) iter.Seq2[string, string] {
	return func(yield func(name, typ string) bool) {
		if !yield(txtName, "") {
			return
		}
		wordStart := 0
		for i := range len(txtName) {
			if c := txtName[i]; c != '-' && c != '.' && c != '_' {
				continue
			}
			typ := typeOf(txtName[wordStart:i])
			wordStart = i + 1
			if typ != "" && !yield(txtName[wordStart:], typ) {
				return
			}
		}
	}
}

// WithAnyAffix yields more records to which an ownership record with this name could belong, if external-dns had a --txt-suffix or another
// --txt-wildcard-replacement. Most of them do not exist.
func WithAnyAffix(txtName string) iter.Seq2[string, string] {
	return func(yield func(name, typ string) bool) {
		// The first label may replace a *: a-any.example.org can belong to *.example.org.
		for name, typ := range Records(txtName) {
			if typ == "" {
				continue
			}
			_, parent, _ := strings.Cut(name, ".")
			if !yield("*."+parent, typ) {
				return
			}
		}

		// With a suffix, the type and the host's label can be anywhere in the first label: a-www-owner or www-owner-a.
		first, rest, _ := strings.Cut(txtName, ".")
		words := strings.FieldsFunc(first, func(c rune) bool { return c == '-' || c == '_' })
		for _, word := range words {
			typ := typeOf(word)
			if typ == "" {
				continue
			}
			if !yield("*."+rest, typ) {
				return
			}
			for label := range labelsIn(first) {
				if !yield(label+"."+rest, typ) {
					return
				}
			}
		}
	}
}

// labelsIn yields all parts of a label that begin and end at a hyphen, an underscore or the end of the label. For a-www, they are
// a, a-www and www.
func labelsIn(label string) iter.Seq[string] {
	separates := func(i int) bool { return label[i] == '-' || label[i] == '_' }
	return func(yield func(string) bool) {
		for from := range label {
			if from > 0 && !separates(from-1) {
				continue
			}
			for to := from + 1; to <= len(label); to++ {
				endsWord := to == len(label) || separates(to)
				if endsWord && !yield(label[from:to]) {
					return
				}
			}
		}
	}
}

// typeOf returns the record type that a word names in any case, or "".
func typeOf(word string) string {
	if len(word) > len(endpoint.RecordTypeNAPTR) { // no type has a longer name
		return ""
	}
	if t := strings.ToUpper(word); slices.Contains(Types(), t) {
		return t
	}
	return ""
}

// Types returns the record types that have ownership records.
func Types() []string {
	return []string{
		endpoint.RecordTypeA, endpoint.RecordTypeAAAA, endpoint.RecordTypeCNAME, endpoint.RecordTypeTXT, endpoint.RecordTypeNS,
		endpoint.RecordTypeMX, endpoint.RecordTypeSRV, endpoint.RecordTypePTR, endpoint.RecordTypeNAPTR,
		"CAA", "DS", "TLSA", "SSHFP", "SVCB", "HTTPS",
	}
}

// Prefix returns the --txt-prefix that makes txtName the name of the ownership record for this name and type.
func Prefix(txtName, name, typ string) string {
	before := strings.TrimSuffix(txtName, name)
	typ = strings.ToLower(typ)
	if prefix, ok := strings.CutSuffix(before, typ+"-"); ok {
		return prefix
	}
	i := strings.LastIndex(before, typ)
	if typ == "" || i < 0 {
		return before
	}
	return before[:i] + "%{record_type}" + before[i+len(typ):]
}

// TextName returns the name of a record's ownership record.
func (r Registry) TextName(name, typ string) string {
	if r.kind != "txt" {
		return r.names.ToTXTName(name, typ)
	}
	// The prepared affixes give the same result as external-dns's ToTXTName.
	all := r.affixes.Value()
	i := slices.IndexFunc(all[:], func(a affix) bool { return a.typ == typ })
	if i < 0 {
		return r.names.ToTXTName(name, typ)
	}
	label, rest := name, ""
	if dot := strings.IndexByte(name, '.'); dot >= 0 {
		label, rest = name[:dot], name[dot:]
	}
	if label == "*" && r.wildcard != "" {
		label = r.wildcard
	}
	return all[i].before + label + all[i].after + rest
}

// UntypedTextName returns the name of a host's ownership record in the format without a record type, which external-dns wrote until v0.17.
func (r Registry) UntypedTextName(name string) string {
	label, _, _ := strings.Cut(name, ".")
	return r.untyped.before + label + r.untyped.after + name[len(label):]
}

// Notes reports whether txtName can be the name of the ownership record for a host's record with a type, or with any type if typ is "".
// Clusters with a common zone can have different prefixes and suffixes. Notes recognizes every affix that is separated from the host by a
// hyphen, a dot or an underscore.
func (r Registry) Notes(txtName, host, typ string) bool {
	if typ == "" {
		return slices.ContainsFunc(Types(), func(typ string) bool { return r.Notes(txtName, host, typ) })
	}
	if r.TextName(host, typ) == txtName {
		return true
	}

	label, parent, _ := strings.Cut(host, ".")
	affixed, hasSameParent := strings.CutSuffix(txtName, "."+parent)
	return hasSameParent && isLabelWithAffix(affixed, label, strings.ToLower(typ))
}

// separators are the characters between the words in the name of an ownership record.
const separators = "-._"

// isLabelWithAffix reports whether affixed is the first label of a host, with an affix that names a lower-case record type.
func isLabelWithAffix(affixed, label, typ string) bool {
	if label == "*" && namesType(affixed, typ) { // any word can replace the *
		return true
	}
	// A prefix, as in owner-a-www.
	if prefix, ok := strings.CutSuffix(affixed, label); ok && prefix != "" {
		endsWithSeparator := strings.ContainsAny(prefix[len(prefix)-1:], separators)
		return endsWithSeparator && namesType(prefix, typ)
	}
	// A suffix without the type, as in a-www-owner. It is not empty, because a-www is handled above.
	if suffix, ok := strings.CutPrefix(affixed, typ+"-"+label); ok {
		return strings.ContainsAny(suffix[:1], separators)
	}
	// A suffix with the type, as in www-a-owner.
	suffix, ok := strings.CutPrefix(affixed, label+"-")
	return ok && !strings.Contains(suffix, ".") && namesType(suffix, typ)
}

// namesType reports whether a word of text ends with a record type. The type need not be a word of its own, because
// --txt-prefix=extdns results in names such as extdnsa-www.
func namesType(text, typ string) bool {
	words := strings.FieldsFunc(text, func(c rune) bool { return strings.ContainsRune(separators, c) })
	return slices.ContainsFunc(words, func(word string) bool { return strings.HasSuffix(word, typ) })
}

// HasUnderscoreNames reports whether the names of ownership records contain an underscore, as in _owner-a.www, so that no host can have the
// same name.
func (r Registry) HasUnderscoreNames() bool { return r.underscore }

// NotedAt yields the name and type of all records whose ownership record has this name. It is the inverse of TextName.
func (r Registry) NotedAt(txtName string) iter.Seq2[string, string] {
	return func(yield func(name, typ string) bool) {
		if r.kind != "txt" {
			return
		}
		for _, a := range r.affixes.Value() {
			name, ok := a.cut(txtName)
			if !ok {
				continue
			}
			if !yield(name, a.typ) {
				return
			}
			// The first label may be the replacement of a wildcard's *.
			if first, rest, _ := strings.Cut(name, "."); first == r.wildcard && !yield("*."+rest, a.typ) {
				return
			}
		}
	}
}

// affix is what external-dns adds before and after the first label of a record's name to get the name of the ownership record.
type affix struct{ typ, before, after string }

// affixes contains the affix of each of Types. It is an array, so that registries can be compared.
type affixes [15]affix

// affixesOf lets external-dns name the ownership records of a marker, and returns what it has added around the marker.
func affixesOf(names mapper.AffixNameMapper) (all affixes) {
	const marker = "\x00" // a first label that no affix contains
	for i, typ := range Types() {
		before, after, _ := strings.Cut(names.ToTXTName(marker+".", typ), marker)
		all[i] = affix{typ, before, strings.TrimSuffix(after, ".")}
	}
	return all
}

// cut removes the affix from the name of an ownership record.
func (a affix) cut(txtName string) (name string, ok bool) {
	name, ok = strings.CutPrefix(txtName, a.before)
	if !ok {
		return name, false
	}
	if a.after == "" {
		return name, name != ""
	}

	// The suffix begins in the first label, and can continue with further labels: -txt.owner turns www.org into www-txt.owner.org.
	first, _, _ := strings.Cut(name, ".")
	suffixInFirstLabel, _, _ := strings.Cut(a.after, ".")
	label, beginsSuffix := strings.CutSuffix(first, suffixInFirstLabel)
	rest, hasWholeSuffix := strings.CutPrefix(name[len(label):], a.after)
	endsLabel := rest == "" || rest[0] == '.'
	isMatch := beginsSuffix && hasWholeSuffix && label != "" && endsLabel
	return label + rest, isMatch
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
