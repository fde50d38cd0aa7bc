package etcdmember

import (
	"fmt"
	"strings"
	"testing"
)

// Member a starts without data. The reports of the two other members decide whether it is new, rejoins their cluster, or waits.
func TestOnlyAClearAnswerStartsAMember(t *testing.T) {
	lists := func(members ...listedMember) report { return report{state: answered, members: members} }
	other := listedMember{Name: "b", PeerURLs: []string{"b:2380"}, ClientURLs: []string{"b:2379"}}
	// How they can list a: it has been part of a quorum, is an initial member that has not, or was added later and has not started.
	started := listedMember{Name: "a", PeerURLs: []string{"a:2380"}, ClientURLs: []string{"a:2379"}}
	initial := listedMember{Name: "a", PeerURLs: []string{"a:2380"}}
	added := listedMember{PeerURLs: []string{"a:2380"}}
	const isNew, rejoins, waits = "[]", "[b:2379]", "an error" // the endpoints of the cluster to rejoin, as printed
	for name, c := range map[string]struct {
		one, another report
		want         string
	}{
		"no member runs yet":             {report{state: stopped}, report{state: stopped}, isNew},
		"one pod is pending":             {report{state: stopped}, report{state: unreachable}, isNew},
		"the others have started first":  {lists(initial, other), lists(initial, other), isNew},
		"its data is lost":               {lists(started, other), report{state: unreadable}, rejoins},
		"only one member remembers it":   {lists(started, other), lists(initial, other), rejoins},
		"it was removed":                 {lists(other), lists(other), rejoins},
		"it was added again":             {lists(added, other), lists(added, other), rejoins},
		"it reaches no member":           {report{state: unreachable}, report{state: unreachable}, waits},
		"a running member rejects it":    {report{state: stopped}, report{state: unreadable}, waits},
		"a member returns an empty list": {lists(), report{state: stopped}, waits},
	} {
		for _, reports := range [][]report{{c.one, c.another}, {c.another, c.one}} {
			endpoints, err := clusterToRejoin("a:2380", reports)
			got := fmt.Sprint(endpoints)
			if err != nil {
				got = waits
			}
			if got != c.want {
				t.Errorf("%s: got %s, want %s", name, got, c.want)
			}
		}
	}
}

func TestInvalidFlagsOfEtcdAreNamed(t *testing.T) {
	const common = "--peer-trusted-ca-file=ca --peer-cert-file=cert --peer-key-file=key --initial-cluster=a=https://a "
	for flags, want := range map[string]string{
		"--initial-advertise-peer-urls=https://a --data-dir data": "must be given as --data-dir=VALUE",
		"--initial-advertise-peer-urls=https://b --data-dir=data": `"https://b": must be one URL of --initial-cluster`,
	} {
		_, err := parseMember(strings.Fields(common + flags))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", flags, err, want)
		}
	}
}
