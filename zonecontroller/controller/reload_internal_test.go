package controller

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/internal/sampletest"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/nameserver"
)

// LoadEvidence responds like BIND.
func (conn *fakeConn) LoadEvidence(ctx context.Context, _ string) (nameserver.LoadEvidence, error) {
	var hangs bool
	conn.server.withLock(func() { hangs = errors.Is(conn.server.controlErr, context.DeadlineExceeded) })
	if hangs {
		<-ctx.Done()
	}
	conn.server.mu.Lock()
	defer conn.server.mu.Unlock()
	if !conn.server.hasControl {
		return nameserver.LoadEvidence{}, nil
	}
	return nameserver.LoadEvidence{LastLoaded: fmt.Sprint(conn.server.loads)}, conn.server.controlErr
}

// loadBackup loads a file that has old instead of the originals of newCopiedFixture.
func (s *fakeServer) loadBackup(serialStep uint32, old ...backend.RRset) {
	s.withLock(func() {
		z := s.zones[example]
		delete(z.sets, rrset("acme."+example, "TXT").Key)
		delete(z.sets, rrset("pc."+example, "A").Key)
		for _, set := range old {
			z.sets[set.Key] = set
		}
		z.setSerial(z.serial() + serialStep)
		s.loads++
	})
}

func TestOnlyEvidenceProvesUpdates(t *testing.T) {
	type evidence = nameserver.LoadEvidence
	noon, night, journal := evidence{LastLoaded: "noon"}, evidence{LastLoaded: "night"}, evidence{JournalsUpdates: true}
	missing := rrset("a", "TXT", "x")
	for name, c := range map[string]struct {
		before, after evidence
		journaled     backend.Key
		want          cause
	}{
		"no evidence":                 {journaled: missing.Key, want: causeUnknown},
		"no evidence any more":        {before: noon, want: causeUnknown},
		"the first evidence":          {after: noon, want: causeLoad},
		"the same time":               {before: noon, after: noon, want: causeUpdates},
		"another time":                {noon, night, missing.Key, causeLoad},
		"the journal has the change":  {journal, journal, missing.Key, causeUpdates},
		"the journal has another one": {journal, journal, rrset("a", "RRSIG").Key, causeLoad},
		"the journal contained loads": {after: journal, journaled: missing.Key, want: causeLoad},
	} {
		before := checkedVersion{evidence: c.before, live: []backend.RRset{missing}}
		if got := before.causeOf(checkedVersion{evidence: c.after}, map[backend.Key]bool{c.journaled: true}); got != c.want {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
}

func TestABackupOnARunningPrimaryDeletesNoCopy(t *testing.T) {
	for name, restore := range sampletest.Variants(map[string]func(*fakeServer){
		"the same serial": func(a *fakeServer) { a.loadBackup(0) },
		"the next serial": func(a *fakeServer) { a.loadBackup(1) },
		"a high serial":   func(a *fakeServer) { a.loadBackup(100) },
		"old records": func(a *fakeServer) {
			a.loadBackup(1, rrset("pc."+example, "A", "192.0.2.6"), rrset("acme."+example, "CNAME", "old.example"))
		},
		"no control channel": func(a *fakeServer) {
			a.withLock(func() { a.hasControl = false })
			a.loadBackup(1)
		},
		"a failing control channel": func(a *fakeServer) { a.whileControlFails(func() { a.loadBackup(1) }) },
	}) {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, a, b, d := newCopiedFixture(t)
				restore(a)
				time.Sleep(2*resync + settled)
				w.wantContent(withCopies, b, d)
				w.wantFirstReason("zone", ReasonPrimariesDiffer)
			})
		})
	}
}

func (s *fakeServer) whileControlFails(f func()) {
	s.withLock(func() { s.controlErr = errors.New("connection refused") })
	f()
	time.Sleep(editSettled)
	s.withLock(func() { s.controlErr = nil })
}

func TestADeletionIsRepeatedWhenItsEvidenceArrives(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, a, b, d := newCopiedFixture(t)
		a.whileControlFails(a.deleteCopied)
		w.wantContent(withCopies, b, d)
		time.Sleep(editSettled)
		w.wantContent(withoutCopies, a, b, d)
	})
}

func TestASilentControlChannelDoesNotDelayEveryRecord(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, a, b, _ := newCopiedFixture(t)
		a.withLock(func() { a.controlErr = context.DeadlineExceeded })
		w.wake()
		time.Sleep(2 * evidenceTimeout)
		change(w, recordObject("www", "zone", "A"), func(r *v1alpha1.DNSRecord) { r.Spec.Values = []string{"192.0.2.9"} })
		time.Sleep(evidenceTimeout / 2)
		w.wantContent("acme TXT=token; pc A=192.0.2.7; vpn A=192.0.2.2; www A=192.0.2.9", a, b)
	})
}

func TestAnAdditionAfterALoadIsRepeated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, a, b, d := newCopiedFixture(t)
		a.withLock(func() { a.loads++ })
		a.write(example, "a."+example, "TXT", "new")
		time.Sleep(editSettled)
		w.wantContent("a TXT=new; "+withCopies, a, b, d)
	})
}

func TestABackupJustBeforeTheEndOfAMoveDeletesNothing(t *testing.T) {
	for _, restored := range []string{"dns/a", "dns/b"} {
		synctest.Test(t, func(t *testing.T) {
			w, _, b, _ := newCopiedFixture(t)
			w.servers[restored].loadBackup(1)
			w.selectServers("b")
			time.Sleep(editSettled)
			w.wantContent(withCopies, b)
		})
	}
}
