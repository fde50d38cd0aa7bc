package deletion

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/view/zones"
)

// The result is that of site.actions. The limit allows five deletions, and always two.
func TestActions(t *testing.T) {
	for name, c := range map[string]struct{ history, want string }{
		"the delay runs":                        {"0 g, 29 g", "W"},
		"the delay ends":                        {"0 g, 30 g", "D"},
		"a new cause begins it again":           {"0 i, 30 g", "W"},
		"so does a restart":                     {"0 g, restart, 30 g", "W"},
		"so does another service":               {"0 g, forget public, 30 g", "W"},
		"but not that of another view":          {"0 g, forget internal, 30 g", "D"},
		"a new zone delays no exclusion":        {"join, 59 gx", "WD"},
		"a new zone is not limited yet":         {"join, 59 gggggg", "WWWWWW"},
		"a settled zone is":                     {"join, 60 gggggg", "BBBBBB"},
		"a local view only waits for addresses": {"local, 0 ggggggi", "DDDDDDW"},

		"two deletions are always allowed":    {"limit 0.1, 0 gg", "WW"},
		"but not three":                       {"limit 0.1, 0 ggg", "BBB"},
		"nor two by a filter":                 {"limit 0.1, 0 ff, 60 ff", "BB"},
		"a filter within the limit":           {"0 fffff, 60 fffff", "WWWWW"},
		"another external-dns may want them":  {"0 ffffff, 59 ffffff", "WWWWWW"},
		"held records do not count":           {"0 ggggghh", "WWWWWKK"},
		"incomplete objects count apart":      {"0 gggiiiiii", "WWWWWWWWW"},
		"they are blocked after their delay":  {"0 iiiiii, 3600 iiiiii", "BBBBBB"},
		"few exclusions are not blocked":      {"0 ggggxx", "BBBBDD"},
		"more are":                            {"0 gggxxx", "BBBBBB"},
		"a name that an edit holds is absent": {"hold-last, 0 ggggg", "BBBBB"},
		"the other names are not":             {"hold-last, 0 gggg", "WWWW"},
		"a suspicious edit":                   {"0 sg", "BW"},
		"a suspicious edit without a limit":   {"limit 1, 0 s", "W"},

		"a block outlasts a partial restore":        {"0 gggggg, 100 g", "B"},
		"and the return of a CRD":                   {"0 dddddd, 100 g", "B"},
		"it ends when the object exists":            {"0 gggggg, 100 i", "W"},
		"it ends with another exclusion":            {"0 xxxxxx, 100 xy", "BD"},
		"it ends with a higher limit":               {"0 gggggg, limit 0.6, 100 gggggg", "DDDDDD"},
		"it ends with a confirmation":               {"0 gggggg, confirm-first, 100 gg", "DB"},
		"a confirmation ends a filter's delay":      {"confirm-first, 0 ff, 30 ff", "DW"},
		"after that of a deleted object":            {"confirm-first, 0 ff, 29 ff", "WW"},
		"which begins again if it returns":          {"0 gggggg, confirm-first, 100 f", "W"},
		"it ends no other delay":                    {"confirm-first, 0 g", "W"},
		"an object disappears soon after":           {"0 gggggg, 59 ggggggg", "BBBBBBB"},
		"an object disappears later":                {"0 gggggg, 30 gggggg, 60 ggggggg", "BBBBBBW"},
		"most of the rest disappears later":         {"0 gggggg, 60 ggggggggg", "BBBBBBBBB"},
		"exclusions are no such event":              {"0 xxxxxx, 1 xxxxxxg", "BBBBBBW"},
		"half of the names were just deleted":       {"deleting, 0 gggg, 30 gggg, 59 ....gg", "BB"},
		"or earlier":                                {"deleting, 0 gggg, 30 gggg, 60 ....gg", "WW"},
		"or with a confirmation":                    {"deleting, 0 gggg, list, confirm, 30 gggg, 59 ....gg", "WW"},
		"or by a rule":                              {"deleting, 0 xxxx, 1 ....gg", "BB"},
		"exclusions arrive one by one":              {"deleting, 0 x, 1 .x, 2 ..x, 3 ...x, 4 ....x, 5 .....x, 6 .....xx", "BB"},
		"or for minutes":                            {"deleting, 0 x, 50 .x, 100 ..x, 150 ...x, 200 ....x, 250 .....x, 300 .....xx", "BB"},
		"so do deleted objects":                     {"deleting, 0 gg, 30 gg, 50 ..gg, 80 ..gg, 100 ....gg", "BB"},
		"a quiet minute ends the count":             {"deleting, 0 xxxxx, 60 .....xx", "DD"},
		"new names make up for no loss":             {"deleting, 0 xx, 50 ..xx, create ..........nn, 100 ....xx", "BB"},
		"an annotation works meanwhile":             {"deleting, 0 xxxxx, 1 .....x1", "BD"},
		"few exclusions of all causes pass":         {"0 ggxxyy", "BBDDBB"},
		"a restore is awaited":                      {"0 rg, 599 rg", "WD"},
		"also for all names":                        {"0 rrrrrr, 599 rr, 600 gg", "DD"},
		"unless they stay away":                     {"0 rrrrrr, 600 gggggg", "BBBBBB"},
		"a confirmation ends that wait":             {"confirm-first, 0 rr, 30 rr", "DW"},
		"they count as existing, too":               {"deleting, 0 ggg, 30 ggg, 59 ...gg", "WW"},
		"a confirmed deletion is not blocked later": {"0 ggg, list, confirm, 1 ggg, 2 ggggggggg", "WWWBBBBBB"},
		"few are dropped beside other exclusions":   {"0 yyyyyx", "BBBBBD"},

		"a further exclusion ends a block":     {"0 112222, 100 1212", "BDBB"},
		"also after a restart":                 {"0 111111, restart, 1 11, 2 12", "BD"},
		"but not during one":                   {"0 111111, restart, 1 12", "BB"},
		"nor if that exceeds the limit, too":   {"0 111111, 100 222222, 200 2", "B"},
		"nor if it was undecided before":       {"0 111111, 50 x, 100 2", "B"},
		"nor by an edit":                       {"0 111111, 100 e", "B"},
		"a blocked exclusion outlasts a hold":  {"0 xxxxxx, 100 ?h, 200 ?h, 300 xx, 400 xx", "BB"},
		"so does the block of a filter":        {"0 ffffff, 60 ffffff, 100 h, 200 f, 600 f", "B"},
		"a lost address ends neither":          {"0 xxxxxx, 100 ii, 200 ii, restart, 201 ii, 300 xx", "BB"},
		"also not for a filter":                {"0 ffffff, 60 ffffff, 100 i, 200 i, 300 f, 900 f", "B"},
		"unless the object is public again":    {"0 xxxxxx, 100 ui, 101 xx", "DB"},
		"which says nothing about a filter":    {"0 ffffff, 60 ffffff, 100 u, 200 u, 300 f, 900 f", "B"},
		"nor releases many names":              {"0 xxxxxx, 100 uuuuuu, 101 xxxxxx", "BBBBBB"},
		"or the address stays away":            {"0 xxxxxx, 100 i, 3700 i", "D"},
		"a restart during a hold":              {"0 xxxxxx, 100 ?h, restart, 101 ?h, 200 ?h, 300 xx", "BB"},
		"a request ends a block, but no pause": {"0 xxxxxx, 100 ???, 200 ?p., 300 xxx", "BBD"},
		"a hold blocks no other deletion":      {"0 xxxxxx, 100 ??....?, 200 yg....x", "DWD"},

		"a block outlasts a restart":          {"0 gggggg, restart, 1 g.....g", "BW"},
		"and two":                             {"0 gggggg, restart, 1 g, 100 g, restart, 101 g", "B"},
		"and a new name of the view":          {"0 gggggg, restart, rename, 1 g", "B"},
		"and a hold after a new name":         {"0 gggggg, restart, rename, 1 h, 100 h, 200 g", "B"},
		"and another cluster":                 {"0 gggggg, 100 c, 200 c, 300 g", "B"},
		"and so does its event":               {"0 gggggg, restart, 59 ggggggg", "BBBBBBB"},
		"and a hold":                          {"0 gggggg, restart, 1 h, 100 g", "B"},
		"a held record is not blocked":        {"0 gggggg, restart, 1 h", "K"},
		"another exclusion after a restart":   {"0 xxxxxx, restart, 1 xy", "BD"},
		"a request after a restart":           {"0 gggggg, restart, 1 g, 2 gg", "BW"},
		"objects return, and are deleted":     {"0 gggggg, restart, 1 .ihg, 2 gggg", "WWBB"},
		"a local view ignores a stored block": {"0 gggggg, restart, local, 1 g", "D"},

		"a confirmation outlasts a restart": {"0 gggggg, list, 1 ggggggg, confirm, restart, 2 ggggggg", "WWWWWWB"},
		"but not the return of its objects": {"0 gggggg, list, 1, 2 gggggg, confirm, restart, 3 gggggg", "BBBBBB"},

		"a revert is not blocked":          {"load a, load b, publish-first, load a, 9 xxxxxxx", "DBBBBBB"},
		"a filter reverts after a restart": {"load a, load b, publish-first, restart, rename, load c, 9 fffffff, 99 fffffff", "WBBBBBB"},
		"a missing object is no revert":    {"load a, load b, publish-first, load a, 9 gggggg", "BBBBBB"},
		"nor is a suspicious edit":         {"load a, load b, publish-first, load a, 9 s", "B"},
		"the configuration is the same":    {"load a, load b, publish-first, load b, 9 xxxxxx", "BBBBBB"},

		"young names wait longer if they are many": {"create nnnnnn, 0 GGGGGG, 3599 GGGGGG", "WWWWWW"},
		"and are then deleted":                     {"create nnnnnn, 0 GGGGGG, 3600 GGGGGG", "DDDDDD"},
		"also after a partial restore and restart": {"create nnnnnn, 0 GGGGGG, restart, 100 G, 3699 G", "W"},
		"but not for ever":                         {"create nnnnnn, 0 GGGGGG, restart, 100 G, 3700 G", "D"},
		"they can be confirmed":                    {"create nnnnnn, 0 GGGGGG, list, confirm, 30 GGGGGG", "DDDDDD"},
		"they can arrive in steps":                 {"create nnnnnnn, 0 GGGGGG, 30 GGGGGGG, 60 GGGGGGG", "WWWWWWW"},
		"later ones do not wait with them":         {"create nnnnnnn, 0 GGGGGG, 31 GGGGGGG, 61 GGGGGGG", "WWWWWWD"},
		"few of them have the usual delay":         {"create nnnnnn, 0 GGGGG, 30 GGGGG", "DDDDD"},
		"they are no losses":                       {"create nnnnnnnn, deleting, 0 GGGG, 30 GGGG, 31 ....GGGG, 61 ....GGGG, 62 ........x", "D"},
		"also after a restart of ours":             {"create nnnnnn, restart, deleting, 0 GGG, 30 GGG, 31 ...GGG, 61 ...GGG", "DDD"},
		"a record that was found is lasting":       {"0 GGGGGG, 3600 GGGGGG", "BBBBBB"},
		"even if it had to be written again":       {"0, create nnnnnn, 1 GGGGGG", "BBBBBB"},
		"so is one of last week":                   {"create nnnnnn, 604800 GGGGGG", "BBBBBB"},
		"but not a second earlier":                 {"create nnnnnn, 604799 GGGGGG, 604900 GGGGGG", "WWWWWW"},
		"a young name whose object exists":         {"create nnnnnn, 0 gggggg", "BBBBBB"},
		"or is dropped":                            {"create nnnnnn, 0 xxxxxx", "BBBBBB"},
		"young names do not dilute lasting ones":   {"create ....nnnnnn, 0 GGG", "BBB"},
		"a few lasting ones go with all others":    {"create ..nnnnnnnn, 0 GGGGGGGGGG", "BBWWWWWWWW"},
		"but one may go during a clean-up":         {"create ...nnnnnnn, 0 G..GGGGGGG, 30 G..GGGGGGG", "DWWWWWWW"},

		"our own judgement deletes nothing": {"0 j, restart, 9000 j", "B"},
		"even without a limit":              {"limit 1, 0 j", "B"},
		"until the user states the setting": {"0 j, 1 y", "D"},
		"or confirms":                       {"0 j, list, confirm, 1 j", "D"},
		"or empties the zones":              {"limit 1, no-delay, 0 j", "D"},
	} {
		if got := play(t, c.history).actions(); got != c.want {
			t.Errorf("%s: %s: got %s, want %s", name, c.history, got, c.want)
		}
	}
}

func TestWhatExternalDNSAndUsersLearnAboutTheFirstName(t *testing.T) {
	type response struct{ kept, announced, first, ignored, refused bool }
	for history, want := range map[string]response{
		"0 x":                              {},
		"0 h, 59 h":                        {kept: true},
		"0 h, 60 h":                        {kept: true, announced: true, first: true},
		"0 h, 60 h, 61 h":                  {kept: true, announced: true},
		"0 gggggg, 29 gggggg":              {kept: true},
		"0 gggggg, 30 gggggg":              {kept: true, refused: true},
		"0 gggggg, 60 gggggg":              {kept: true, refused: true},
		"0 xxxxxx, 1 xxxxxx":               {kept: true, announced: true, refused: true},
		"upsert-only, 0 x, 9 x":            {},
		"upsert-only, 0 x, 10 x":           {announced: true, first: true, ignored: true},
		"upsert-only, 0 gggggg, 30 gggggg": {},
		"upsert-only, 0 gggggg, 30 gggggg, 40 gggggg": {ignored: true},
		"upsert-only, 0 s, 60 s, 70 s":                {},
		"join, 0 g":                                   {kept: true},
		"join, limit 1, no-delay, 0 g":                {},
	} {
		s := play(t, history)
		r := s.reviewed[0]
		if got := (response{len(r.Kept) > 0, r.Announce, r.First, r.IsIgnored, len(s.Problems()) > 0}); got != want {
			t.Errorf("%s: got %+v, want %+v", history, got, want)
		}
	}
}

func TestRefusals(t *testing.T) {
	for history, c := range map[string]struct {
		message string
		isFirst bool
	}{
		"0 gggggg, 30 gggggg": {`more than 50% of the records of owner "me", for namespace shop. Example: h0.example.org: gone`, true},
		"0 xxxxxx, 1 xxxxxx":  {"also counts the records that were deleted just before. If it is a mistake, revert the edit", true},
		"0 ggfggg, 60 ggfggg": {"Example: h2.example.org: filtered", true},
		"0 ss, 60 ss, 61 ss":  {"2 records in view public, zone example.org, for namespace shop, such as h1.example.org: a typing error", false},
	} {
		if got := play(t, history).refusals; len(got) != 1 || !strings.Contains(got[0].Message, c.message) || got[0].First != c.isFirst {
			t.Errorf("%s: got %+v, want %+v", history, got, c)
		}
	}
}

func TestMayNeedConfirmation(t *testing.T) {
	for history, want := range map[string]bool{
		"0 g":                              true,
		"0 ix":                             false,
		"limit 1, 0 g":                     false,
		"0 c":                              true,
		"0 gggggg, restart":                true,
		"0 gggggg, restart, 1":             false,
		"0 xxxxxx, restart, 1":             false,
		"0 xxxxxx, upgrade, 1, 60":         true,
		"0 xxxxxx, upgrade, 1, 61":         false,
		"0 gggggg, restart, rename, 1, 60": true,
		"0 gggggg, restart, rename, 1, 61": false,
	} {
		if got := play(t, history).MayNeedConfirmation(); got != want {
			t.Errorf("%s: got %t, want %t", history, got, want)
		}
	}
}

func TestAReviewIsDueWhenTheFirstDelayEnds(t *testing.T) {
	for history, want := range map[string]bool{"0 igf": true, "1 igf": false, "0 xh": false, "0 gggggg": false} {
		if got := play(t, history).AnyDue(second(30)); got != want {
			t.Errorf("%s: got %t at second 30, want %t", history, got, want)
		}
	}
}

func TestDecidedUpTo(t *testing.T) {
	for history, want := range map[string]time.Time{
		"1, 5 g": second(5), "1, 5 f": second(1), "1, 5 s": second(5), "1, 5 f, 65 f": second(65), "1, join, 5 g": second(1), "1, outage": {},
	} {
		s := play(t, history)
		if got := s.DecidedUpTo(s.in); !got.Equal(want) {
			t.Errorf("%s: got %v, want %v", history, got, want)
		}
	}
}

func TestOnlyTheFormerConfigurationRevertsAPublication(t *testing.T) {
	for configuration, want := range map[string]bool{"a": true, "b": false, "c": false} {
		s := play(t, "load a, load b, publish-first, load "+configuration)
		isReverted := s.Reverted(func(_, _ string) string { return "example.org" }, configuration)
		if first, other := isReverted("public", host(0), "", ""), isReverted("public", host(1), "", ""); first != want || other {
			t.Errorf("%s: got %t and %t, want %t and false", configuration, first, other, want)
		}
	}
}

func TestAStoredBlockWithoutHashesAppliesToItsWholeNamespace(t *testing.T) {
	for _, c := range []struct {
		view, zone, owner, namespace string
		want                         Action
	}{
		{"public", "example.org", "me", "shop", Block},
		{"internal", "example.org", "me", "shop", Wait},
		{"public", "example.net", "me", "shop", Wait},
		{"public", "example.org", "you", "shop", Wait},
		{"public", "example.org", "me", "wiki", Wait},
	} {
		s := play(t, "restart")
		s.in.Views.ByName["internal"] = &zones.View{}
		s.Restore([]Blocked{{View: c.view, Zone: c.zone, Owner: c.owner, Namespace: c.namespace, Share: 0.5, Since: second(99)}}, second(0))
		s.synchronize(t, "g")
		s.synchronize(t, "gg")
		if got := s.reviewed[1].Action; got != c.want {
			t.Errorf("%+v: got %d", c, got)
		}
	}
}

func TestAPublicationOfVersion09OnlyCountsForItsRevert(t *testing.T) {
	for configuration, want := range map[string]string{"a": "DDDDDD", "c": "BBBBBB"} {
		s := play(t, "load b")
		var stored Revertible
		const text = `{"configuration":"b","previous":"a","changedAt":"2030-01-01T00:00:00Z",` +
			`"published":[{"view":"public","zone":"example.org","changedAt":"2030-01-01T00:00:00Z","previous":"a"}]}`
		if err := json.Unmarshal([]byte(text), &stored); err != nil {
			t.Fatal(err)
		}
		s.RestoreRevertible(stored)
		s.NoteConfiguration(configuration, s.in.Now)
		if s.synchronize(t, "xxxxxx"); s.actions() != want {
			t.Errorf("with the configuration %s: got %s, want %s", configuration, s.actions(), want)
		}
	}
}
