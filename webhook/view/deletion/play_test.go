package deletion

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/policy/retention"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

func second(n int) time.Time { return time.Date(2030, 1, 1, 0, 0, n, 0, time.UTC) }

// finding returns the finding for which a letter stands in the tables.
func finding(letter byte) retention.Finding {
	dropped := func(drops retention.Drops) retention.Finding {
		return retention.Finding{Cause: retention.ExcludedByRule, Ground: retention.Dropped, Reason: "dropped", Drops: drops}
	}
	return map[byte]retention.Finding{
		'1': dropped(retention.Drops{Met: 0b01, Unmet: 0b10}),
		'2': dropped(retention.Drops{Met: 0b11}),
		'e': dropped(retention.Drops{Conditions: "edited", Met: 0b11}),
		'g': {Cause: retention.NoObjectLeft, Ground: retention.Gone, Reason: "gone"},
		'G': {Cause: retention.NoObjectLeft, Ground: retention.Gone, Reason: "deleted", IsObjectDeleted: true},
		'j': {Cause: retention.ExcludedByRule, Ground: retention.Presumed, Suspicion: "a default"},
		'd': {Cause: retention.DefinitionMissing, Ground: retention.Gone, Reason: "no definition"},
		'f': {Cause: retention.NotSelected, Ground: retention.Filtered, Reason: "filtered"},
		's': {Cause: retention.NotSelected, Ground: retention.Filtered, Suspicion: "a typing error"},
		'i': {Cause: retention.ObjectIncomplete, Ground: retention.Incomplete, Reason: "incomplete"},
		'u': {Cause: retention.ObjectIncomplete, Ground: retention.Incomplete, Reason: "incomplete", IsUndropped: true},
		'h': {Cause: retention.Held, Reason: "held"},
		'p': {Cause: retention.Held, Reason: "paused"},
		'r': {Cause: retention.NoObjectLeft, Ground: retention.Gone, Reason: "awaited", AwaitedUntil: second(600)},
		'c': {Cause: retention.OtherCluster, Ground: retention.Gone, Reason: "cloned"},
		'x': {Cause: retention.ExcludedByRule, Ground: retention.Dropped, Reason: "dropped"},
		'y': {Cause: retention.ExcludedByRule, Ground: retention.Forbidden, Reason: "forbidden"},
	}[letter]
}

// behavior is what external-dns does about the records that it does not request.
type behavior int

const (
	attemptsInVain behavior = iota // so the zone never changes
	neverDeletes
	deletes
)

// site is a Tracker with the ten names of publishedZone, and the results of its last review.
type site struct {
	*Tracker
	in          Input
	zone        zones.ViewZone
	externalDNS behavior
	listed      []Confirmation // what a user has seen
	confirmed   []Confirmation // what the Lease has
	reviewed    []Reviewed
	refusals    []Refusal
	isDeleted   map[string]bool
}

// play runs the steps of a history. A step such as "30 g.x" is a synchronization at second 30, with a finding for each name in their
// order. Names with a dot or without a letter are requested, and so are the undecided ones, which have a question mark.
func play(t *testing.T, history string) *site {
	t.Helper()
	in, _ := publishedZone(t)
	return playIn(t, in, history)
}

// playIn is play for the result of publishedZone, which takes longer than a history. Only the steps that change the view or its
// membership modify it.
func playIn(t *testing.T, in Input, history string) *site {
	t.Helper()
	s := &site{Tracker: NewTracker(), in: in, zone: in.Zoning.Places[0], isDeleted: map[string]bool{}}
	s.in.Now = second(0)
	for step := range strings.SplitSeq(history, ", ") {
		switch verb, argument, _ := strings.Cut(step, " "); verb {
		case "restart", "upgrade":
			blocked, revertible, young := s.Blocked(), s.Revertible(), s.Young(s.in.Now)
			if verb == "upgrade" {
				blocked[0] = withoutGrounds(blocked[0])
			}
			s.Tracker = NewTracker()
			s.Restore(blocked, s.in.Now)
			s.RestoreRevertible(revertible)
			s.RestoreYoung(young)
		case "forget":
			s.Forget(argument)
		case "confirm-first":
			s.confirmed = []Confirmation{{View: "public", Host: host(0)}}
		case "list":
			for _, v := range s.Pending(s.in.Now) {
				s.listed = append(s.listed, Confirmation{v.View, v.Name, v.GroundText(), s.in.Now})
			}
		case "confirm":
			s.confirmed = s.listed
		case "settle":
			s.confirmed = slices.DeleteFunc(slices.Clone(s.confirmed), func(c Confirmation) bool {
				isNeeded := func(v Verdict) bool { return v.Name == c.Host && c.IsNeededFor(v) }
				return !slices.ContainsFunc(s.Pending(s.in.Now), isNeeded) && !s.in.Undecided[Key{View: c.View, Name: c.Host}]
			})
		case "deleting":
			s.externalDNS = deletes
		case "hold-last":
			s.in.HeldByEdit = map[Key]bool{{View: "public", Name: host(9)}: true}
		case "limit":
			s.in.Limit.Share, _ = strconv.ParseFloat(argument, 64)
		case "no-delay":
			s.in.DeleteAfter = 0
		case "upsert-only":
			s.externalDNS = neverDeletes
		case "local":
			s.zone.View.Local = true
		case "join":
			s.in.Zoning.Of[s.zone] = zones.Membership{Since: s.in.Now}
		case "outage":
			s.in.Zoning.Of[s.zone] = zones.Membership{Waits: "no answer"}
		case "rename":
			s.zone.View.Name, s.in.Views.ByName = "renamed", map[string]*zones.View{"renamed": s.zone.View}
		case "load":
			s.in.Now = s.in.Now.Add(time.Second)
			s.NoteConfiguration(argument, s.in.Now)
		case "create": // the names that have a letter in the argument
			for i, letter := range argument {
				created := Change{ViewZone: s.zone, Key: backend.Key{Name: host(i), Type: "A"}, New: &backend.RRset{}}
				if letter != '.' {
					s.NoteChanges(slices.Values([]Change{created}), s.in.Now)
				}
			}
		case "publish-first":
			s.NotePublished("public", s.zone.Zone, Edit{ChangedAt: s.in.Now, Previous: "a"}, []Key{{Name: host(0)}})
		default:
			at, err := strconv.Atoi(verb)
			if err != nil {
				t.Fatal(err)
			}
			s.in.Now = second(at)
			s.synchronize(t, argument)
		}
	}
	return s
}

func (s *site) synchronize(t *testing.T, letters string) {
	t.Helper()
	var requested []Key
	findings := map[string]retention.Finding{}
	s.in.Undecided, s.in.Confirmed = map[Key]bool{}, NewConfirmations(s.confirmed)
	for i := range publishedNames {
		isUndecided := i < len(letters) && letters[i] == '?'
		s.in.Undecided[Key{View: s.zone.View.Name, Name: host(i)}] = isUndecided
		if i < len(letters) && letters[i] != '.' && !isUndecided {
			findings[host(i)] = finding(letters[i])
		} else if !s.isDeleted[host(i)] {
			requested = append(requested, Key{View: s.zone.View.Name, Name: host(i), Type: "A"})
		}
	}
	s.NoteExisting(s.in.Snapshot)
	candidates, err := s.Unrequested(s.in, requested, s.in.Now)
	if err != nil {
		t.Fatal(err)
	}
	slices.SortFunc(candidates, func(a, b *Candidate) int { return strings.Compare(a.Name, b.Name) })
	for _, c := range candidates {
		c.SetFinding(findings[c.Name])
	}
	s.reviewed, s.refusals = s.ReviewUnrequested(s.in, candidates)
	if s.externalDNS != neverDeletes {
		s.DeletedBy(attempts(candidates), s.in.Snapshot)
	}
	due := slices.DeleteFunc(candidates, func(c *Candidate) bool { return c.verdict(c.Key, s.in.Now).Action != Delete })
	if s.externalDNS == deletes && len(due) > 0 {
		s.delete(t, due)
	}
}

// delete removes records from the zone. Their names are never requested again.
func (s *site) delete(t *testing.T, due []*Candidate) {
	t.Helper()
	s.NoteChanges(attempts(due), s.in.Now)
	for _, c := range due {
		s.isDeleted[c.Name] = true
	}
	isDeleted := func(r backend.RRset) bool { return s.isDeleted[r.Name] }
	s.zone.View.Backend = fixedZone{records: slices.DeleteFunc(slices.Clone(s.in.Snapshot.Contents[0].RRsets), isDeleted)}
	var err error
	if s.in.Snapshot, err = newLister(s.in).Begin(t.Context()); err != nil {
		t.Fatal(err)
	}
}

// actions returns a letter for each unrequested name: Keep, Wait, Block or Delete.
func (s *site) actions() (letters string) {
	for _, r := range s.reviewed {
		letters += map[Action]string{Keep: "K", Wait: "W", Block: "B", Delete: "D"}[r.Action]
	}
	return letters
}
