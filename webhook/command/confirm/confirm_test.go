package confirm

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/status"
)

func TestTheCommandWaitsUntilThePodHasALeader(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("PATH", dir)
	// The listing has only the fields that every release prints.
	const kubectl = `#!/bin/sh
[ -e "$0.called" ] && echo '{"lease":"dns/dns-webhook","names":[]}' && exit
: >"$0.called"
printf 'spokedns: ` + noLeader + `b leads\ncommand terminated with exit code 1\n' >&2
exit 1`
	if err := os.WriteFile(filepath.Join(dir, "kubectl"), []byte(kubectl), 0o700); err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	err := Run(t.Context(), "v1", []string{"--pod=a", "--kubeconfig=" + filepath.Join(dir, "none")}, nil, &out, io.Discard)
	if err != nil || out.String() != "No name needs a confirmation.\n" {
		t.Errorf("got %q and %v", &out, err)
	}
}

func TestOnlyTheOwnRecordsOfASharedNameAreListed(t *testing.T) {
	ofBlue := []status.Record{{Type: "A", Values: []string{"203.0.113.1"}}}
	ofGreen := []status.Record{{Type: "A", Values: []string{"203.0.113.2"}}}
	var l listing
	l.Names = []status.Name{{
		Host: "www.example.org", DeletionBlocked: true, Owner: "blue", Records: ofGreen,
		Parts: []status.Part{{Cluster: "blue", Away: true, Records: ofBlue}, {Cluster: "green", Records: ofGreen}},
	}}
	var out strings.Builder
	l.print(&out)
	got := out.String()
	if !strings.Contains(got, "203.0.113.1") || strings.Contains(got, "203.0.113.2") || strings.Contains(got, "deleted") {
		t.Errorf("the command prints:\n%s", got)
	}
}

func TestOnlyNamesWithTheListedGroundsRemain(t *testing.T) {
	seenAt := time.Unix(100, 0)
	name := func(host string, since int64, grounds ...string) status.Name {
		return status.Name{View: "public", Host: host, Grounds: grounds, GroundsSince: time.Unix(since, 0)}
	}
	agreed := listing{SeenAt: seenAt, Waiting: []status.Name{name("blocked-since", 90, "g"), name("filtered", 90, "g")}, Names: []status.Name{
		name("same", 90, "g"), name("released", 90, "g"), name("again", 90, "g"), name("dropped", 90, "g"),
	}}
	same, changed := agreed.remainingIn(listing{Waiting: []status.Name{name("filtered", 101, "f")}, Names: []status.Name{
		name("blocked-since", 90, "g"), name("same", 0, "g"), name("again", 101, "g"), name("dropped", 0, "d"), name("unseen", 90, "g"),
	}})
	if len(same) != 2 || same[0].Host != "blocked-since" || same[1].Host != "same" || changed != 2 {
		t.Errorf("got %+v and %d changed names, want blocked-since, same and 2", same, changed)
	}
}
