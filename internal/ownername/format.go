// Package ownername finds the records that ownership records of external-dns describe, by their names. The name for the A record of
// www.example.org depends on flags, which are unknown for other owners:
//
//	a-www.example.org         without flags
//	edns-a-www.example.org    --txt-prefix=edns-
//	edns-a.www.example.org    --txt-prefix=edns-%{record_type}.
//	a-www-edns.example.org    --txt-suffix=-edns
//	www.example.org           for all types, before v0.12
//
// So a name has several readings. Read chooses among them.
package ownername

import (
	"fmt"
	"iter"
	"strings"
	"unique"
)

// AnyType is the type in a Reading of the format before external-dns v0.12, which describes all records of a host.
const AnyType = ""

const typeTemplate = "%{record_type}"

const typeCount = 15

// Types returns the record types that have ownership records.
func Types() [typeCount]string {
	return [...]string{"A", "AAAA", "CNAME", "TXT", "NS", "MX", "SRV", "PTR", "NAPTR", "CAA", "DS", "TLSA", "SSHFP", "SVCB", "HTTPS"}
}

// Affix contains the --txt-prefix, --txt-suffix and --txt-wildcard-replacement of an external-dns.
type Affix struct{ Prefix, Suffix, Wildcard string }

// String describes the affix for users.
func (a Affix) String() string {
	text := fmt.Sprintf("the prefix %q", a.Prefix)
	if a.Suffix != "" { // external-dns allows only one of both
		text = fmt.Sprintf("the suffix %q", a.Suffix)
	}
	if a.Wildcard != "" {
		text += fmt.Sprintf(" and the wildcard replacement %q", a.Wildcard)
	}
	return text
}

// Advice returns the settings of external-dns and of the webhook for the affix, as the end of a sentence that begins with "set".
func (a Affix) Advice() string {
	advice := fmt.Sprintf("--txt-prefix and externalDNS.txtPrefix to %q", a.Prefix)
	if a.Suffix != "" {
		advice += fmt.Sprintf(", and --txt-suffix and externalDNS.txtSuffix to %q", a.Suffix)
	}
	if a.Wildcard != "" {
		advice += fmt.Sprintf(", and --txt-wildcard-replacement and externalDNS.txtWildcardReplacement to %q", a.Wildcard)
	}
	return advice
}

// shortest omits the type at the end of the prefix if external-dns adds it anyway, so that equal affixes compare equal.
func (a Affix) shortest() Affix {
	if prefix, ok := strings.CutSuffix(a.Prefix, typeTemplate+"-"); ok && !strings.Contains(prefix, typeTemplate) {
		a.Prefix = prefix
	}
	return a
}

// typedAffix is what external-dns adds before and after the first label of a record with one type.
type typedAffix struct{ typ, before, after string }

func (a Affix) forType(typ string) typedAffix {
	word := strings.ToLower(typ)
	if typ != AnyType && !strings.Contains(a.Prefix+a.Suffix, typeTemplate) {
		return typedAffix{typ, a.Prefix + word + "-", a.Suffix}
	}
	return typedAffix{typ, strings.ReplaceAll(a.Prefix, typeTemplate, word), strings.ReplaceAll(a.Suffix, typeTemplate, word)}
}

// cut removes the affix from the name of an ownership record.
func (a typedAffix) cut(txtName string) (name string, ok bool) {
	name, ok = strings.CutPrefix(txtName, a.before)
	if !ok || a.after == "" {
		return name, ok && name != ""
	}

	// The suffix begins in the first label, and can continue with further labels: -txt.owner turns www.org into www-txt.owner.org.
	label, beginsSuffix := strings.CutSuffix(firstLabel(name), firstLabel(a.after))
	rest, hasWholeSuffix := strings.CutPrefix(name[len(label):], a.after)
	return label + rest, beginsSuffix && hasWholeSuffix && label != "" && firstLabel(rest) == ""
}

func firstLabel(name string) string {
	label, _, _ := strings.Cut(name, ".")
	return label
}

// Format is a configured Affix, prepared for large zones. Formats are comparable. The zero Format means that the flags are unknown.
type Format struct {
	affix  Affix
	byType unique.Handle[[typeCount]typedAffix]
}

// NewFormat returns the Format of an external-dns with these flags.
func NewFormat(a Affix) Format {
	a = Affix{strings.ToLower(a.Prefix), strings.ToLower(a.Suffix), strings.ToLower(a.Wildcard)}
	var byType [typeCount]typedAffix
	for i, typ := range Types() {
		byType[i] = a.forType(typ)
	}
	return Format{a, unique.Make(byType)}
}

func (f Format) forType(typ string) typedAffix {
	if f != (Format{}) {
		for _, a := range f.byType.Value() {
			if a.typ == typ {
				return a
			}
		}
	}
	return f.affix.forType(typ)
}

// Name returns the name of a record's ownership record.
func (f Format) Name(host, typ string) string {
	a, label := f.forType(typ), firstLabel(host)
	parent := host[len(label):]
	if label == "*" && f.affix.Wildcard != "" {
		label = f.affix.Wildcard
	}
	return a.before + label + a.after + parent
}

// Twin returns the other host whose ownership records have the same names, or "": any.example.org for *.example.org, and the reverse.
func (f Format) Twin(host string) string {
	switch label := firstLabel(host); {
	case f.affix.Wildcard == "":
	case label == "*":
		return f.affix.Wildcard + host[len(label):]
	case label == f.affix.Wildcard:
		return "*" + host[len(label):]
	}
	return ""
}

// Readings yields the records whose ownership record has this name in the format. It is the inverse of Name.
func (f Format) Readings(txtName string) iter.Seq[Reading] {
	return func(yield func(Reading) bool) {
		if f == (Format{}) {
			return
		}
		for _, a := range f.byType.Value() {
			host, ok := a.cut(txtName)
			if !ok {
				continue
			}
			r := Reading{host, a.typ, AsConfigured, Affix{Prefix: f.affix.Prefix, Suffix: f.affix.Suffix}.shortest()}
			if !yield(r) || firstLabel(host) == f.affix.Wildcard && !yield(r.asWildcard()) {
				return
			}
		}
	}
}

// Fits reports whether an ownership record can have this name in the format.
func (f Format) Fits(txtName string) bool {
	for range f.Readings(txtName) {
		return true
	}
	return false
}
