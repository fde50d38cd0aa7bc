package zones

import (
	"testing"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
)

func TestOwnerOf(t *testing.T) {
	const object = "ingress/shop/front"
	www := backend.RRset{Key: backend.Key{Name: "www.example.org", Type: "A"}, Values: []string{"203.0.113.1"}}
	alias := backend.RRset{Key: www.Key, Values: []string{"lb.example.net"}, Attrs: map[string]string{"alias": "true"}}
	text := func(name, setID, value string) backend.RRset {
		return backend.RRset{Key: backend.Key{Name: name, Type: "TXT", SetID: setID}, Values: []string{value}}
	}
	of := func(id string) string {
		return "heritage=external-dns,external-dns/owner=" + id + ",external-dns/resource=" + object
	}
	configured := func(value string) backend.RRset { return text("_owner-a.www.example.org", "", value) }
	const encrypted = "QUJDREVGR0hJSktMTU5PUFFSU1RVVldYWVphYmNkZWZnaGlqa2xtbm9wcXJzdHV2d3h5ejAxMjM0" +
		"NTY3ODlBQkNERUZHSElKS0xNTk9QUVJTVFVWV1hZWg=="

	type answer struct {
		state     OwnerState
		evidence  Evidence
		id        string
		isCertain bool
	}
	for name, c := range map[string]struct {
		registry string
		zone     []backend.RRset
		prepare  func(*Records, *View)
		want     answer
	}{
		"no ownership record": {registry: "txt", zone: []backend.RRset{www}},
		"ours": {
			registry: "txt", zone: []backend.RRset{www, configured(of("me"))}, want: answer{Ours, ConfiguredName, "me", true},
		},
		"record is missing": {registry: "txt", zone: []backend.RRset{configured(of("me"))}, want: answer{Ours, ConfiguredName, "me", true}},
		"another cluster": {
			registry: "txt", zone: []backend.RRset{www, configured(of("you"))}, want: answer{Other, ConfiguredName, "you", false},
		},
		"another set": {registry: "txt", zone: []backend.RRset{www, text("_owner-a.www.example.org", "blue", of("you"))}},
		"encrypted": {
			registry: "txt", zone: []backend.RRset{www, configured(encrypted)}, want: answer{Unreadable, ConfiguredName, "", false},
		},
		"another prefix": {
			registry: "txt", zone: []backend.RRset{www, text("a-www.example.org", "", of("me"))}, want: answer{Ours, OtherName, "me", false},
		},
		"format without a type": {
			registry: "txt", zone: []backend.RRset{www, text("www.example.org", "", of("you"))}, want: answer{Other, OtherName, "you", false},
		},
		"alias named as a CNAME": {
			registry: "txt", zone: []backend.RRset{alias, text("_owner-cname.www.example.org", "", of("me"))},
			want: answer{Ours, OtherName, "me", false},
		},
		"ID that external-dns has used": {
			registry: "txt", zone: []backend.RRset{www, configured(of("you"))},
			prepare: func(r *Records, _ *View) { r.identity.NoteUsed("you") },
			want:    answer{OursByUse, ConfiguredName, "you", false},
		},
		"deleted ownership record": {
			registry: "txt", zone: []backend.RRset{www},
			prepare: func(r *Records, _ *View) {
				r.restoreLostLabels(&r.contents[0], &Content{RRsets: []backend.RRset{www, configured(of("me"))}})
			},
			want: answer{Ours, Remembered, "me", false},
		},
		"noop":     {registry: "noop", zone: []backend.RRset{www}, want: answer{Ours, NoRegistry, "", true}},
		"dynamodb": {registry: "dynamodb", zone: []backend.RRset{www}, want: answer{state: Unreadable}},
		"crd":      {registry: "crd", zone: []backend.RRset{www}, want: answer{state: Unreadable}},
		"crd, handed over": {
			registry: "crd", zone: []backend.RRset{www, configured(of("me"))}, want: answer{Ours, HandedOver, "me", false},
		},
		"crd, written": {
			registry: "crd", zone: []backend.RRset{www},
			prepare: func(r *Records, v *View) { r.identity.NoteWritten(v, &www) },
			want:    answer{Ours, WrittenByUs, "", false},
		},
		"crd, written with other values": {
			registry: "crd", zone: []backend.RRset{www},
			prepare: func(r *Records, v *View) { r.identity.NoteWritten(v, &alias) },
			want:    answer{state: Unreadable},
		},
		"a text that is no ownership record": {registry: "txt", zone: []backend.RRset{www, configured("hello")}},
		"dynamodb, with an ownership record": {
			registry: "dynamodb", zone: []backend.RRset{www, configured(of("me"))}, want: answer{Ours, OtherName, "me", false},
		},
		"crd, with another prefix": {
			registry: "crd", zone: []backend.RRset{www, text("a-www.example.org", "", of("me"))}, want: answer{Ours, OtherName, "me", false},
		},
	} {
		t.Run(name, func(t *testing.T) {
			v := &View{Name: "public"}
			registry := ownership.New(ownership.Config{Registry: c.registry, TXTOwnerID: "me", TXTPrefix: "_owner-%{record_type}."})
			contents := []Content{{ViewZone: v.In("example.org"), RRsets: c.zone}}
			r := recordsOf(contents, &Views{All: []*View{v}, ByName: map[string]*View{v.Name: v}}, registry, NewIdentity())
			if c.prepare != nil {
				c.prepare(r, v)
			}
			o := r.OwnerOf(v, www.Key)
			if got := (answer{o.State, o.Evidence, o.ID, o.IsCertainlyOurs()}); got != c.want {
				t.Errorf("got %+v, want %+v", got, c.want)
			}
			if hasObject := o.Object() == object; hasObject != (o.ID != "") {
				t.Errorf("owner %q has the object %q", o.ID, o.Object())
			}
		})
	}
}

func TestWhichOwnersMayBeOursOrAreEncrypted(t *testing.T) {
	for state, want := range map[OwnerState]string{
		Unreadable: "false true", Other: "false false", OursByUse: "true false", Ours: "true false",
	} {
		expect(t, state, want, state.MayBeOurs(), Owner{State: state, Evidence: ConfiguredName}.IsEncrypted())
	}
	expect(t, "a registry outside the zone", "false", Owner{State: Unreadable}.IsEncrypted())
}
