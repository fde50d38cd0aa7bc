package simulation

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/stored"
)

// Indexes in workingSetup.
const (
	publicViewIndex   = 0
	internalViewIndex = 1
	classRule         = 2 // the public view's rule for the class nginx
	dnsLabelRule      = 5 // the public view's rule for the label dns
)

// commit applies workingSetup with some changes in a new pod, and waits.
func (r *editRun) commit(ctx context.Context, edits ...func(*config.File)) {
	f := must(fileOf(workingSetup()))
	for _, edit := range edits {
		edit(f)
	}
	mustSucceed(r.apply(ctx, f, byRestart))
	r.settle(ctx)
}

func withClasses(classes ...string) func(*config.File) {
	return func(f *config.File) { f.Views[publicViewIndex].Rules[classRule].Match.IngressClasses = classes }
}

func withFirstRule(view int, rule policy.Rule) func(*config.File) {
	return func(f *config.File) { f.Views[view].Rules = slices.Insert(f.Views[view].Rules, 0, rule) }
}

// advanceWorld applies a step that creates no object to r.world.
func (r *editRun) advanceWorld(s step) {
	const unusedCreationTime = 0
	r.world = r.world.after(s, unusedCreationTime)
}

// change changes the object of a host.
func (r *editRun) change(host string, edit func(*object)) {
	o := moment{world: r.world}.requesting(host)[0]
	edit(&o)
	r.advanceWorld(step{Put: &o})
	r.setWorld(r.world)
}

func (r *editRun) wantAnswer(t *testing.T, when string, at name, want ...string) {
	t.Helper()
	got := r.network.servers[at.server].records().at(at.host).values()
	if !slices.Equal(got, want) {
		t.Errorf("%s: %s on server %d has %v, want %v", when, at.host, at.server, got, want)
	}
}

func (r *editRun) wantNoAnswer(t *testing.T, when string, at name) {
	t.Helper()
	r.wantAnswer(t, when, at)
}

func hubAddresses() []string { return []string{"2001:db8::10", "203.0.113.10"} }

// No Ingress has the class traefik or haproxy. The edited rule thus selects nothing, and the webhook holds the names that it had
// published. A change of the object, or an explicit drop rule, still removes them.
func TestHeldNamesCanBeRemovedOnPurpose(t *testing.T) {
	withWorkingSetup(t, func(ctx context.Context, t *testing.T, r *editRun) {
		other := name{publicServer, "without-address.example.org"}
		r.commit(ctx, withClasses("traefik"))
		r.commit(ctx, withClasses("haproxy"))
		r.wantAnswer(t, "after two edits and restarts", name{publicServer, www}, hubAddresses()...)

		r.change(www, func(o *object) { o.Class = "nginx-internal" })
		r.settle(ctx)
		r.wantNoAnswer(t, "its Ingress has become internal", name{publicServer, www})
		r.wantAnswer(t, "another Ingress has become internal", other, hubAddresses()...)

		drop := policy.Rule{Match: policy.Match{Hosts: []string{other.host, "not-allowed.example.org"}}, Action: policy.Drop}
		r.commit(ctx, withClasses("haproxy"), withFirstRule(publicViewIndex, drop))
		r.wantNoAnswer(t, "with a drop rule", other)
		if notes := r.webhook.Current().Provider().Notes(); len(notes) > 0 {
			t.Errorf("nothing is held, but the notes are %q", notes)
		}
	})
}

// The webhook restarts with two misspelled rules ("ngnix" and "dsn") while it may not read Ingresses. When it can read them again, it
// must report both mistakes, and change no record.
func TestANewLeaderHoldsNamesThatItCannotReadAtFirst(t *testing.T) {
	withWorkingSetup(t, func(ctx context.Context, t *testing.T, r *editRun) {
		denied := &fault{forbidden, "ingress"}
		r.advanceWorld(step{Begin: denied})
		r.setWorld(r.world)
		r.commit(ctx, withClasses("ngnix"), func(f *config.File) {
			f.Server.Lease = "leader"
			f.Views[publicViewIndex].Rules[dnsLabelRule].Match.Labels = map[string]string{"dsn": "public"}
		})

		r.advanceWorld(step{End: denied})
		r.settle(ctx)
		notes := strings.Join(r.webhook.Current().Provider().Notes(), "\n")
		changes := r.takeChanges()
		if len(changes) > 0 || !strings.Contains(notes, "ngnix") || !strings.Contains(notes, "dsn=") {
			t.Errorf("the changes are %v, and the notes %q", changes, notes)
		}
	})
}

// The pattern nginx* also matches the class nginx-internal, so the edit publishes more names. Their hashes must be in the Lease with
// the webhook's state by the time that the first record is added.
func TestPublishedNamesAreStoredBeforeTheyAreWritten(t *testing.T) {
	withWorkingSetup(t, func(ctx context.Context, t *testing.T, r *editRun) {
		var leasesAtFirstWrite string
		r.network.changed = func(_ int, before, after records) {
			r.api.mu.Lock()
			defer r.api.mu.Unlock()
			if leasesAtFirstWrite == "" && len(after) > len(before) {
				leasesAtFirstWrite = fmt.Sprint(r.api.leases)
			}
		}
		r.commit(ctx, withClasses("nginx*"))
		if !strings.Contains(leasesAtFirstWrite, `"hashes"`) {
			t.Errorf("the Lease is %s", leasesAtFirstWrite)
		}
	})
}

// The pattern nginx* makes many internal names public by mistake. The deletion limit must let the correction remove them, but still
// block the deletion of names that were published before the mistake.
func TestTheLimitOnlySparesWhatAnEditHasPublished(t *testing.T) {
	withWorkingSetup(t, func(ctx context.Context, t *testing.T, r *editRun) {
		const host = "app1.example.org"
		r.commit(ctx, withClasses("nginx*"))
		r.commit(ctx, withClasses("nginx*")) // a restart without a further edit
		r.wantAnswer(t, "the rule is too wide", name{publicServer, host}, hubAddresses()...)

		r.commit(ctx, withFirstRule(internalViewIndex, policy.Rule{Match: policy.Match{Kinds: []string{"ingress"}}, Action: policy.Drop}))
		r.wantNoAnswer(t, "the rule is corrected", name{publicServer, host})
		r.wantAnswer(t, "the same commit drops most internal names", name{internalServer, host}, "10.1.0.1")
	})
}

// If an edit has published too many names, the webhook stores no hashes of them. The revert of names.allow must still remove the names.
func TestARevertRemovesNamesThatWereTooManyToStore(t *testing.T) {
	withWorkingSetup(t, func(ctx context.Context, t *testing.T, r *editRun) {
		notAllowed := name{publicServer, "not-allowed.example.org"}
		r.commit(ctx, func(f *config.File) { f.Names.Allow = nil })
		r.wantAnswer(t, "all names are allowed", notAllowed, hubAddresses()...)

		parts := r.webhook.Current().Provider().StoredState()
		state := must(stored.Save(parts))
		state["edits"] = regexp.MustCompile(`,"hashes":"[^"]*"`).ReplaceAll(state["edits"], nil)
		mustSucceed(state.Restore(parts, stored.Leader))

		mustSucceed(r.apply(ctx, must(fileOf(workingSetup())), byReload))
		r.settle(ctx)
		r.wantNoAnswer(t, "the edit is reverted", notAllowed)
		r.wantAnswer(t, "the edit is reverted", name{publicServer, www}, hubAddresses()...)
	})
}

func TestAMisspelledNamespaceRemovesNothing(t *testing.T) {
	withWorkingSetup(t, func(ctx context.Context, t *testing.T, r *editRun) {
		r.commit(ctx, func(f *config.File) { f.ExternalDNS.Namespace, f.Filters.Namespaces = "aa", []string{"aa"} })
		if changes := r.takeChanges(); len(changes) > 0 {
			t.Error(changes)
		}
	})
}

// While an object has the annotation webhook-pause, the webhook neither follows new addresses nor repairs manual changes. Only a rule
// that excludes the name still takes effect.
func TestAPausedNameKeepsManualChanges(t *testing.T) {
	withWorkingSetup(t, func(ctx context.Context, t *testing.T, r *editRun) {
		const host = "mail.example.org"
		public, internal := name{publicServer, host}, name{internalServer, host}
		formerSiteAddresses := r.world.addresses["site"]
		r.change(host, func(o *object) {
			o.Annotations = map[string]string{string(newerPrefix) + "webhook-pause": "incident 17"}
		})
		r.synchronizeAfter(ctx, 5*time.Second)

		manual := backend.RRset{Key: backend.Key{Name: host, Type: "A"}, TTL: time.Minute, Values: []string{"10.9.9.9"}}
		r.network.servers[internalServer].Put(parentZone, manual)
		r.advanceWorld(step{Move: &move{"site", []string{"93.184.216.99"}}})
		r.change(host, func(o *object) { o.Addresses = []string{"10.1.0.2"} })
		r.settle(ctx)
		r.wantAnswer(t, "the object has a new address", internal, "10.9.9.9")
		r.wantAnswer(t, "the site has a new address", public, formerSiteAddresses...)
		r.wantAnswer(t, "it is not paused", name{publicServer, "vpn.example.org"}, "93.184.216.99", "v=spf1 -all")

		r.change(host, func(o *object) { o.Addresses = nil })
		r.commit(ctx) // a restart without an edit
		r.wantAnswer(t, "the object has no address", internal, "10.9.9.9")
		for _, n := range r.webhook.Judge().Explain(host) {
			if n.State != status.Held || !strings.Contains(n.Why, `webhook-pause "incident 17"`) {
				t.Errorf("view %s: the name is %s: %s", n.View, n.State, n.Why)
			}
		}

		// The object loses the label dns=public, by which the public view selects it.
		r.change(host, func(o *object) { o.Addresses, o.Labels = []string{"10.1.0.2"}, map[string]string{"managed": "dns"} })
		r.settle(ctx)
		r.wantNoAnswer(t, "the public view excludes it", public)
		r.wantAnswer(t, "the public view excludes it", internal, "10.9.9.9")

		r.network.servers[internalServer].Remove(parentZone, manual.Key)
		r.settle(ctx)
		r.wantNoAnswer(t, "the record is deleted by hand", internal)
		manual.Type, manual.Values = "CNAME", []string{"status.example.net"}
		r.network.servers[internalServer].Put(parentZone, manual)
		r.settle(ctx)
		r.wantAnswer(t, "the record is replaced by hand", internal, manual.Values...)

		r.change(host, func(o *object) { o.Annotations = nil })
		r.synchronizeAfter(ctx, 5*time.Second, 5*time.Second, 5*time.Second)
		r.wantAnswer(t, "the annotation is removed", internal, "10.1.0.2")
	})
}
