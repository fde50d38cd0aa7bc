package view_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/pkg/apis/externaldns"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/tree"
	"github.com/spokedns/spokedns/webhook/status/report"
	"github.com/spokedns/spokedns/webhook/view"
)

const (
	noAddress     = ""
	noNotes       = ""
	hubAddress    = "203.0.113.10"
	encryptionKey = "01234567890123456789012345678901"
)

// spoke is a cluster behind a hub, with a public and an internal view.
type spoke struct {
	*externalDNS
	t         *testing.T
	ownership ownership.Config
	names     policy.Names
	cluster   string
	heartbeat bool
	wrap      func(*view.View)
	edit      func(*setup)
	change    func(*view.Config)
}

// startSpokes starts a cluster for each owner ID. All write the same zones.
func startSpokes(t *testing.T, owners ...string) (all []*spoke) {
	const prefix = "_owner-%{record_type}."
	zones := map[string]backend.Backend{}
	for i, owner := range owners {
		flags := externaldns.Config{TXTOwnerID: owner, TXTPrefix: prefix, ManagedDNSRecordTypes: []string{"A", "AAAA", "CNAME"}}
		s := &spoke{
			externalDNS: newExternalDNS(t, one(), flags), t: t, cluster: string(rune('a' + i)), names: policy.Names{Exclusive: new(true)},
			ownership: ownership.Config{Registry: "txt", TXTOwnerID: owner, TXTPrefix: prefix}, wrap: func(*view.View) {},
		}
		s.zones = zones
		s.reload()
		all = append(all, s)
	}
	return all
}

// reload applies the fields of the spoke.
func (s *spoke) reload() {
	public := []policy.Rule{
		{Match: policy.Match{IngressClasses: []string{"public"}}, Action: policy.Rewrite, Target: "hub"}, {Action: policy.Drop},
	}
	s.webhookRegistry = ownership.New(s.ownership)
	configuration := setup{
		views: []policy.View{
			{Name: "public", Zones: []string{"example.org"}, Rules: public}, {Name: "internal", Zones: []string{"example.org"}},
		},
		targets: tree.Targets{"hub": {Static: []string{hubAddress}}},
		names:   s.names,
		change: func(c *view.Config) {
			c.Heartbeat, c.Version = s.heartbeat, "1.2.3"
			c.Cluster = func(context.Context) (string, error) { return s.cluster, nil }
			if s.change != nil {
				s.change(c)
			}
			for i := range c.Views {
				s.wrap(&c.Views[i])
			}
		},
	}
	if s.edit != nil {
		s.edit(&configuration)
	}
	s.configure(s.t, configuration)
}

// encrypt gives a key to external-dns, and another or none to the webhook.
func (s *spoke) encrypt(key, keyOfWebhook string) {
	s.config.TXTEncryptEnabled = key != ""
	s.config.TXTEncryptAESKey = key
	s.ownership.TXTEncryptAESKey = keyOfWebhook
	s.reload()
}

// request replaces the Ingresses, each given as "namespace class label address" and the oldest first, and lets a minute pass.
func (s *spoke) request(ingresses ...string) { s.requestFor(time.Minute, ingresses...) }

// requestFor is request with another time than a minute.
func (s *spoke) requestFor(duration time.Duration, ingresses ...string) {
	var objects []object
	for i, text := range ingresses {
		words := strings.Fields(text)
		namespace, class, label, addresses := words[0], words[1], words[2], words[3:]
		c := &claim.Claim{
			Ref:          claim.Ref{Kind: "ingress", Namespace: namespace, Name: label},
			IngressClass: class,
			Hosts:        []string{label + ".example.org"},
			Targets:      addresses,
			Created:      time.Unix(int64(i+1), 0),
		}
		e := a(c.Hosts[0], addresses[0]).WithLabel(endpoint.ResourceLabelKey, c.Ref.String())
		e.RecordType = endpoint.SuitableType(addresses[0])
		objects = append(objects, object{claim: c, endpoints: eps{e}})
	}
	s.setObjects(objects)
	runSpokes(duration, s)
}

// deleteIngresses deletes all Ingresses, and lets a minute pass.
func (s *spoke) deleteIngresses() { s.request() }

// runSpokes lets some clusters work for a time, and for at least three synchronizations.
func runSpokes(duration time.Duration, spokes ...*spoke) {
	interval := min(duration/3, 2*time.Minute)
	for end := time.Now().Add(duration); time.Now().Before(end); time.Sleep(interval) {
		for _, s := range spokes {
			_, _ = s.trySynchronize(s.t) // the tests check the zones, also after outages
			_ = s.webhook.UpdateSharedNames(s.t.Context())
		}
	}
}

func (s *spoke) list(view string) []backend.RRset {
	listed, err := s.zones[view].List(s.t.Context(), "example.org")
	if err != nil {
		s.t.Fatal(err)
	}
	return listed
}

// expect checks the public and the internal address of a name.
func (s *spoke) expect(label, public, internal string) {
	s.t.Helper()
	for view, want := range map[string]string{"public": public, "internal": internal} {
		got := ""
		for _, r := range s.list(view) {
			if r.Name == label+".example.org" {
				got += strings.Join(r.Values, " ")
			}
		}
		if got != want {
			s.t.Fatalf("%s has %q in view %s, want %q. Log:\n%s", label, got, view, want, s.rig.log)
		}
	}
}

func (s *spoke) expectReport(reason report.Reason, text string) {
	s.t.Helper()
	all := s.rig.reported()
	if !slices.ContainsFunc(all, func(r reported) bool { return r.Reason == reason && strings.Contains(r.message, text) }) {
		s.t.Errorf("got the reports %+v, want one with the reason %s and %q", all, reason, text)
	}
}

func (s *spoke) expectNote(text string) {
	s.t.Helper()
	notes := strings.Join(s.rig.Notes(), "\n")
	hasUnwantedNotes := text == noNotes && notes != ""
	if !strings.Contains(notes, text) || hasUnwantedNotes {
		s.t.Errorf("got the notes %q, want %q", notes, text)
	}
}

// failIn gives a view of this spoke a backend that can fail, and returns that backend.
func (s *spoke) failIn(name string) *flaky {
	server := &flaky{Backend: s.zones[name]}
	s.wrap = func(v *view.View) {
		if v.Name == name {
			v.Backend = server
		}
	}
	s.reload()
	return server
}
