package ownership_test

import (
	"maps"
	"strings"
	"testing"

	"pgregory.net/rapid"
	"sigs.k8s.io/external-dns/registry/mapper"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"

	"github.com/spokedns/spokedns/internal/ownership"
)

// Registry.TextName returns the name of the ownership record for a record, such as a-www.example.org for www.example.org A. The way back
// is ambiguous, so the functions for it yield several candidates.

// Records finds the record of an ownership record.
func TestRecordIsFoundByItsOwnershipRecord(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		prefix := rapid.SampledFrom([]string{
			"", "edns.", "edns-", "_owner-%{record_type}.", "%{record_type}.", "x-%{record_type}-",
		}).Draw(t, "prefix")
		name := rapid.SampledFrom([]string{
			"www.example.org", "*.apps.example.org", "a.example.org", "cname-a.example.org", "example.org",
		}).Draw(t, "name")
		typ := rapid.SampledFrom([]string{"A", "AAAA", "CNAME", "TXT", "MX", "CAA"}).Draw(t, "type")
		txtName := ownership.New(ownership.Config{Registry: "txt", TXTOwnerID: "hub", TXTPrefix: prefix}).TextName(name, typ)
		found := false
		for foundName, foundType := range ownership.Records(txtName) {
			if foundName == name && foundType == typ {
				found = true
			}
		}
		if !found {
			t.Errorf("%s does not lead to %s %s", txtName, name, typ)
		}
	})
}

// WithAnyAffix finds the record of an ownership record without external-dns's flags.
func TestRecordIsFoundWithUnknownAffixes(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := ownership.Config{Registry: "txt", TXTOwnerID: "hub", TXTWildcardReplacement: rapid.SampledFrom([]string{"", "any"}).Draw(t, "star")}
		c.TXTSuffix = rapid.SampledFrom([]string{"", "-own", "_own", "-own-%{record_type}"}).Draw(t, "suffix")
		name := rapid.SampledFrom([]string{"www.example.org", "*.apps.example.org", "a-b.example.org"}).Draw(t, "name")
		typ := rapid.SampledFrom([]string{"A", "AAAA", "CNAME", "MX"}).Draw(t, "type")
		txtName := ownership.New(c).TextName(name, typ)
		for foundName, foundType := range ownership.WithAnyAffix(txtName) {
			if foundName == name && foundType == typ {
				return
			}
		}
		t.Errorf("%s does not lead to %s %s", txtName, name, typ)
	})
}

// With any flags, NotedAt finds the record for the name of an ownership record.
func TestNotedAtIsTheInverseOfTextName(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := ownership.Config{Registry: "txt", TXTOwnerID: "hub", TXTWildcardReplacement: rapid.SampledFrom([]string{"", "any"}).Draw(t, "star")}
		affix := rapid.SampledFrom([]string{"", "edns-", "_owner-%{record_type}.", "-%{record_type}-own"}).Draw(t, "affix")
		if rapid.Bool().Draw(t, "prefix") {
			c.TXTPrefix = affix
		} else if !strings.HasSuffix(affix, ".") {
			c.TXTSuffix = affix
		}
		name := rapid.SampledFrom([]string{"www.example.org", "*.apps.example.org", "any.example.org", "a-b.example.org"}).Draw(t, "name")
		typ := rapid.SampledFrom([]string{"A", "AAAA", "CNAME", "MX"}).Draw(t, "type")
		r := ownership.New(c)
		found := false
		want := mapper.NewAffixNameMapper(c.TXTPrefix, c.TXTSuffix, c.TXTWildcardReplacement).ToTXTName(name, typ)
		if got := r.TextName(name, typ); got != want {
			t.Errorf("the ownership record of %s %s is %s, and external-dns writes %s", name, typ, got, want)
		}

		for foundName, foundType := range r.NotedAt(r.TextName(name, typ)) {
			if foundName == name && foundType == typ {
				found = true
			}
			if r.TextName(foundName, foundType) != r.TextName(name, typ) {
				t.Errorf("%s %s has another ownership record than %s %s", foundName, foundType, name, typ)
			}
		}
		if !found {
			t.Errorf("%s does not lead to %s %s", r.TextName(name, typ), name, typ)
		}
	})
}

func TestLabels(t *testing.T) {
	if got := ownership.Labels(ours); got["owner"] != "hub" || got["resource"] != "ingress/shop/www" {
		t.Errorf("%v", got)
	}
	if got := ownership.Labels("v=spf1 -all"); got != nil {
		t.Errorf("got the labels %v for an SPF record, want nil", got)
	}
}

// ReadLabels accepts the same TXT values as external-dns, and finds the same labels.
func FuzzLabels(f *testing.F) {
	f.Add(ours)
	f.Add("heritage=external-dns,external-dns/owner=a,heritage=other")
	f.Add(`heritage=external-dns,external-dns/owner=a,external-dns/b=c=d,external-dns=e,external-dns/f,"`)
	f.Fuzz(func(t *testing.T, text string) {
		want, err := endpoint.NewLabelsFromStringPlain(text)
		got := endpoint.Labels{}
		ok := ownership.ReadLabels(got, text)
		hasOtherLabels := ok && !maps.Equal(got, want)
		wantOK := err == nil
		if ok != wantOK || hasOtherLabels {
			t.Errorf("%q: %v (%v), external-dns reads %v (%v)", text, got, ok, want, err)
		}
	})
}

// The name of each candidate is a suffix of the ownership record's name.
func FuzzRecords(f *testing.F) {
	f.Add("_owner-a.www.example.org")
	f.Add("a-.-")
	f.Fuzz(func(t *testing.T, txtName string) {
		for name := range ownership.Records(txtName) {
			if !strings.HasSuffix(txtName, name) {
				t.Errorf("%q of %q", name, txtName)
			}
		}
	})
}

// Clusters with a common zone can have different prefixes and suffixes.
func TestOwnershipRecordsAreRecognizedWithAnyAffix(t *testing.T) {
	const anyType = ""
	isOwnershipName := ownership.New(ownership.Config{Registry: "txt"}).Notes
	for _, c := range []ownership.Config{
		{}, {TXTPrefix: "edns."}, {TXTPrefix: "edns-"}, {TXTPrefix: "extdns"},
		{TXTPrefix: "_owner-%{record_type}.", TXTWildcardReplacement: "any"},
		{TXTPrefix: "txt-"}, {TXTPrefix: "edns%{record_type}."}, {TXTSuffix: "-owner"}, {TXTSuffix: ".owner"},
		{TXTSuffix: "-%{record_type}-owner"}, {TXTWildcardReplacement: "star"},
	} {
		for _, host := range []string{"www.example.org", "a-b.example.org", "example.org", "*.apps.example.org"} {
			for _, typ := range []string{"A", "AAAA", "CNAME", "MX"} {
				txtName := ownership.New(c).TextName(host, typ)
				if !isOwnershipName(txtName, host, typ) || !isOwnershipName(txtName, host, anyType) {
					t.Errorf("%s is not recognized as the ownership record of %s %s", txtName, host, typ)
				}
				for _, other := range []string{"w.example.org", "ww.example.org", "other.example.org", "www.apps.example.org", "org"} {
					if isOwnershipName(txtName, other, anyType) {
						t.Errorf("%s is mistaken for the ownership record of %s", txtName, other)
					}
				}
			}
		}
	}

	for _, txtName := range []string{"_dmarc.example.org", "www.example.org", "example.org", "", "a", "-.example.org"} {
		if isOwnershipName(txtName, "www.example.org", anyType) {
			t.Errorf("%q is mistaken for an ownership record", txtName)
		}
	}
}

// CheckNameLength returns an error exactly if the name of the ownership record is not valid in DNS.
func TestTooLongOwnershipNamesAreRejected(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		affix := rapid.SampledFrom([]string{"", "x-", "_owner.", "_owner-%{record_type}.", "%{record_type}-by-"}).Draw(t, "affix")
		c := ownership.Config{Registry: "txt", TXTPrefix: affix}
		if rapid.Bool().Draw(t, "suffix") {
			c = ownership.Config{Registry: "txt", TXTSuffix: strings.TrimSuffix(affix, ".")}
		}
		r := ownership.New(c)
		label := strings.Repeat("x", rapid.IntRange(1, 63).Draw(t, "first"))
		longLabel := "." + strings.Repeat("y", 61) // three of these bring the name close to the limit of 253 bytes
		name := label + strings.Repeat(longLabel, rapid.IntRange(0, 3).Draw(t, "more"))
		typ := rapid.SampledFrom(ownership.Types()).Draw(t, "type")
		_, err := backend.Name(r.TextName(name, typ))
		wantValid := err == nil
		got := r.CheckNameLength(name, typ)
		if isValid := got == nil; isValid != wantValid {
			t.Errorf("%s %s, with the ownership record %s: %v, want %v", name, typ, r.TextName(name, typ), got, err)
		}
		if err := ownership.New(ownership.Config{Registry: "noop"}).CheckNameLength(name, typ); err != nil {
			t.Errorf("without a registry: %v", err)
		}
	})
}
