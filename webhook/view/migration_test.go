package view_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/plan"

	"github.com/spokedns/spokedns/webhook/ownership"
	"github.com/spokedns/spokedns/webhook/view"
)

// owners counts the ownership records of each owner.
func (l *externalDNS) owners(t *testing.T) map[string]int {
	t.Helper()
	all := map[string]int{}
	for _, r := range l.rig.records(t) {
		if owner := ownership.Of(r.Targets[0]); r.RecordType == endpoint.RecordTypeTXT && owner != "" {
			all[owner]++
		}
	}
	return all
}

// checkDeletionOfAll deletes all objects, and checks that their records are deleted after the delay, without an error.
func (l *externalDNS) checkDeletionOfAll(t *testing.T) {
	t.Helper()
	before := len(l.rig.log.String())
	l.setObjects(nil)
	l.synchronizeFor(t, deleteAfter-time.Second, time.Second)
	if l.published(t) == "" {
		t.Error("the records were deleted too early")
	}
	l.synchronizeFor(t, 5*time.Second, time.Second)
	if left := lines(l.rig.records(t)); left != "" {
		t.Errorf("left behind:\n%s", left)
	}
	for line := range strings.Lines(l.rig.log.String()[before:]) {
		if !strings.Contains(line, "level=INFO") {
			t.Error(line)
		}
	}
}

func TestExternalDNSMigratesFromAnotherOwnerID(t *testing.T) {
	for _, configured := range []bool{true, false} {
		for _, path := range []string{"/labels", "/records", "/records with encryption"} {
			t.Run(fmt.Sprintf("txtOwnerID is changed too: %t, path %s", configured, path), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					names := 110 // more than are reported with a label
					if strings.HasSuffix(path, "encryption") {
						names = 5
					}
					unlimited := func(c *view.Config) { c.MinDeletes = 2 * names }
					l, _ := withDefaultDelays(t, nil)
					l.plain = path != "/labels"
					if strings.HasSuffix(path, "encryption") {
						l.config.TXTEncryptEnabled = true
						l.config.TXTEncryptAESKey = strings.Repeat("k", 32)
					}
					l.restartWebhook(t, unlimited)
					l.setObjects(ingressesIn("a", names))
					l.settle(t)
					l.config.TXTOwnerID, l.config.TXTOwnerOld = "later", "me"
					if configured {
						l.own = ownership.New(ownership.Config{Registry: "txt", TXTOwnerID: "later", TXTPrefix: l.config.TXTPrefix})
						l.restartWebhook(t, unlimited)
					}
					if _, err := l.webhook.Filter(); err != nil { // external-dns starts with this call
						t.Fatal(err)
					}
					l.synchronizeFor(t, 4*time.Second, time.Second)
					if !l.config.TXTEncryptEnabled { // with encryption, the labels always differ
						l.settle(t)
					}
					got := l.owners(t)
					allAreMigrated := got["later"] == names && len(got) == 1
					if !l.config.TXTEncryptEnabled && !allAreMigrated {
						t.Errorf("owners are %v", got)
					}
					l.config.TXTOwnerOld = ""
					l.checkDeletionOfAll(t)
				})
			})
		}
	}
}

// A record that has its new state already is neither written nor logged.
func TestAnUpdateToTheSameStateIsNotLogged(t *testing.T) {
	r := start(t, one())
	create := eps{endpoint.NewEndpointWithTTL("www.example.org", "A", 300, "192.0.2.1")}
	r.apply(t, plan.Changes{Create: create})
	before := r.log.String()
	r.apply(t, plan.Changes{UpdateOld: create, UpdateNew: create})
	if after := r.log.String(); after != before {
		t.Errorf("logged:\n%s", after[len(before):])
	}
}

// external-dns still recognizes its records if its owner ID has quotes, but not if it has a comma. Both cause a warning.
func TestDoubtfulOwnerIDsAreReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for owner, want := range map[string]string{`"me"`: "--txt-owner-id=me without quotes", "me,too": "without a comma", "me": ""} {
			l, _ := withDefaultDelays(t, nil)
			l.config.TXTOwnerID = owner
			l.setObjects(ingressesIn("a", 5))
			l.synchronize(t)
			notes := strings.Join(l.rig.Notes(), "\n")
			if !strings.Contains(notes, want) || (notes == "") != (want == "") {
				t.Errorf("%s: notes are %q, want %q", owner, notes, want)
			}
			if got := strings.Count(l.rig.log.String(), "level=WARN"); got != len(l.rig.Notes()) {
				t.Errorf("%s: %d warnings in the log", owner, got)
			}
		}
	})
}

func TestExternalDNSWithOtherFlagsThanConfigured(t *testing.T) {
	for name, change := range map[string]func(l *externalDNS, c *ownership.Config){
		"prefix instead of none": func(_ *externalDNS, c *ownership.Config) { c.TXTPrefix = "" },
		"no prefix":              func(l *externalDNS, _ *ownership.Config) { l.config.TXTPrefix = "" },
		"fixed prefix":           func(l *externalDNS, _ *ownership.Config) { l.config.TXTPrefix = "other." },
		"type amid the prefix":   func(l *externalDNS, _ *ownership.Config) { l.config.TXTPrefix = "x-%{record_type}-y." },
		"suffix": func(l *externalDNS, c *ownership.Config) {
			c.TXTPrefix = ""
			l.config.TXTPrefix = ""
			l.config.TXTSuffix = "-own"
		},
		"type in the suffix": func(l *externalDNS, _ *ownership.Config) {
			l.config.TXTPrefix, l.config.TXTSuffix = "", "-own-%{record_type}"
		},
		"wildcard replacement": func(l *externalDNS, _ *ownership.Config) { l.config.TXTWildcardReplacement = "any" },
		"wildcard replacement without a prefix": func(l *externalDNS, c *ownership.Config) {
			c.TXTPrefix = ""
			l.config.TXTPrefix = ""
			l.config.TXTWildcardReplacement = "any"
		},
		"owner ID":           func(l *externalDNS, _ *ownership.Config) { l.config.TXTOwnerID = "another" },
		"owner ID in quotes": func(l *externalDNS, _ *ownership.Config) { l.config.TXTOwnerID = `"me"` },
		"encryption": func(l *externalDNS, _ *ownership.Config) {
			l.config.TXTEncryptEnabled = true
			l.config.TXTEncryptAESKey = strings.Repeat("k", 32)
		},
	} {
		for _, plain := range []bool{true, false} {
			t.Run(fmt.Sprintf("%s, path /records: %t", name, plain), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					l, _ := withDefaultDelays(t, nil)
					l.plain = plain
					own := ownership.Config{Registry: "txt", TXTOwnerID: "me", TXTPrefix: l.config.TXTPrefix}
					change(l, &own)
					l.own = ownership.New(own)
					l.restartWebhook(t, func(c *view.Config) { c.MinDeletes = 100 })
					in := instance{namespace: "a"}
					l.setObjects(append(ingressesIn("a", 5), in.ingress("star", "*.example.org", "10.0.0.1")))
					l.settle(t)
					l.setObjects(append(ingressesIn("a", 5), in.ingress("star", "*.example.org", "10.0.0.2")))
					l.settle(t)
					if l.count(t, "10.0.0.2") != 1 {
						t.Error("an update is missing")
					}
					l.checkDeletionOfAll(t)
				})
			})
		}
	}
}
