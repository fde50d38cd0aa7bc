package ownername

import (
	"cmp"
	"iter"
	"slices"
	"strings"
)

// Reading is a record that an ownership record describes if its owner has certain flags.
type Reading struct {
	Host, Type string
	Form       Form
	Affix      Affix // its Wildcard is only set if it has replaced the * of Host
}

// Form is how the name of an ownership record is built.
type Form int8

// The forms, from the most likely to the least likely.
const (
	AsConfigured Form = iota
	Prefixed          // the type is the last word before the host: a-www, edns-a.www
	SameName          // the host's own name, without a type
	Suffixed          // a suffix within the first label: a-www-edns, www-a
	Unusual           // the others with a separator: ednsa-www, a-edns.www, a-www.edns, edns-www, and any label in place of a *
	Joined            // a suffix without a separator: a-www2
)

// asWildcard returns the reading in which the first label of the host has replaced a *.
func (r Reading) asWildcard() Reading {
	r.Affix.Wildcard = firstLabel(r.Host)
	r.Host = "*" + r.Host[len(r.Affix.Wildcard):]
	return r
}

func isCommonReplacement(label string) bool {
	return slices.Contains([]string{"any", "star", "wildcard"}, strings.Trim(label, "_"))
}

// Readings yields the readings of a name with unknown flags, in the order of their forms, up to the form last. It finds each affix that a
// hyphen, a dot or an underscore separates from the host.
func Readings(txtName string, last Form) iter.Seq[Reading] {
	return func(yield func(Reading) bool) {
		for form := Prefixed; form <= last; form++ {
			for _, r := range readingsIn(form, txtName) {
				if !yield(r) {
					return
				}
			}
		}
	}
}

// readingsIn returns the readings of one form, with the longest host and type first.
func readingsIn(form Form, txtName string) (all []Reading) {
	add := func(r Reading) {
		if r.Form == form {
			all = append(all, r)
		}
		label := firstLabel(r.Host)
		if !isCommonReplacement(label) {
			r.Form = Unusual
		}
		if r.Form == form && label != "*" && label != "" {
			all = append(all, r.asWildcard())
		}
	}
	add(Reading{Host: txtName, Type: AnyType, Form: SameName})
	if word, name, _ := strings.Cut(txtName, "-"); form == Joined && typeOf(word) != AnyType {
		label := firstLabel(name)
		for i := 1; i < len(label); i++ {
			if label[i] != '-' && label[i] != '_' {
				add(Reading{label[:i] + name[len(label):], typeOf(word), Joined, Affix{Suffix: label[i:]}})
			}
		}
	}
	if form == Prefixed || form == Unusual {
		cutPrefixes(txtName, form, add)
	}
	if form == Suffixed || form == Unusual {
		cutSuffixes(txtName, AnyType, add)
		if word, rest, _ := strings.Cut(txtName, "-"); typeOf(word) != AnyType {
			cutSuffixes(rest, typeOf(word), add)
		}
	}
	slices.SortStableFunc(all, func(a, b Reading) int {
		byHost := cmp.Compare(len(strings.TrimPrefix(b.Host, "*")), len(strings.TrimPrefix(a.Host, "*")))
		return cmp.Or(byHost, cmp.Compare(len(b.Type), len(a.Type)), cmp.Compare(len(a.Affix.Wildcard), len(b.Affix.Wildcard)))
	})
	return all
}

// cutPrefixes adds the readings in which a prefix ends at a separator. It only looks for Unusual ones if that is the form.
func cutPrefixes(txtName string, form Form, add func(Reading)) {
	for start, end := range words(txtName) {
		if end == len(txtName) {
			return
		}
		prefix, host := txtName[:end+1], txtName[end+1:]
		if typ := typeOf(txtName[start:end]); typ != AnyType {
			add(Reading{host, typ, Prefixed, Affix{Prefix: prefix[:start] + typeTemplate + prefix[end:]}.shortest()})
		}
		if form == Unusual && strings.Contains(host, ".") {
			for _, t := range templatesOf(prefix) {
				add(Reading{host, t.typ, Unusual, Affix{Prefix: t.text}.shortest()})
			}
		}
	}
}

// cutSuffixes adds the readings in which a suffix begins after a word of the first label. typ is the type that preceded the name, if any.
func cutSuffixes(name, typ string, add func(Reading)) {
	for _, start := range words(firstLabel(name)) {
		for end := start + 1; start > 0 && end < len(name); end++ {
			if name[end] != '.' {
				continue
			}
			host, suffix := name[:start]+name[end:], name[start:end]
			templates := []template{{suffix, typ, true}}
			if typ == AnyType {
				templates = templatesOf(suffix)
			}
			for _, t := range templates {
				form := Unusual
				if t.typeIsWord && !strings.Contains(suffix, ".") {
					form = Suffixed
				}
				add(Reading{host, t.typ, form, Affix{Suffix: t.text}})
			}
		}
	}
}

// template is a prefix or suffix as in the flag, with the type that was filled in.
type template struct {
	text, typ  string
	typeIsWord bool
}

// templatesOf returns the templates that result in an affix. The type can be the end of a word: --txt-prefix=edns results in ednsa-www.
func templatesOf(affix string) (all []template) {
	for start, end := range words(affix) {
		for i := start; i < end; i++ {
			if typ := typeOf(affix[i:end]); typ != AnyType {
				all = append(all, template{affix[:i] + typeTemplate + affix[end:], typ, i == start})
				if i == start {
					break // aaaa does not stand for A
				}
			}
		}
	}
	if !slices.ContainsFunc(all, func(t template) bool { return t.typeIsWord && t.typ != "TXT" }) { // txt is also a common affix
		all = append(all, template{text: affix, typ: AnyType})
	}
	return all
}

// words yields the start and end of each part of a text between hyphens, dots and underscores.
func words(text string) iter.Seq2[int, int] {
	return func(yield func(start, end int) bool) {
		start := 0
		for end := range len(text) + 1 {
			if end == len(text) || text[end] == '-' || text[end] == '.' || text[end] == '_' {
				if !yield(start, end) {
					return
				}
				start = end + 1
			}
		}
	}
}

// typeOf returns the record type that a word names in any case, or AnyType.
func typeOf(word string) string {
	for _, typ := range Types() {
		if len(word) == len(typ) && strings.EqualFold(word, typ) {
			return typ
		}
	}
	return AnyType
}
