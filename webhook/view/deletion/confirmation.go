package deletion

import (
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/policy/retention"
)

// Confirmation is the consent of a user to a change of a name, for the ground that the user has seen.
type Confirmation struct {
	View, Host string
	Ground     string    // identifies a retention.Ground or an edit; "" stands for every ground, because earlier commands name none
	SeenAt     time.Time // by the leader's clock; a ground that has begun later is another occurrence
}

// Covers reports whether the confirmation applies to a ground that has lasted since a time.
func (c Confirmation) Covers(ground string, since time.Time) bool {
	return c.Ground == "" || c.Ground == ground && !since.After(c.SeenAt)
}

// IsNeededFor reports whether the confirmation applies to a deletion of its name, or may do so after a hold.
func (c Confirmation) IsNeededFor(v Verdict) bool {
	mayApply := c.coversDeletion(v) || v.Ground == retention.Undecided && c.Covers(c.Ground, v.GroundSince)
	return mayApply && v.Cause != retention.OtherPublisher // such as a record that another cluster has created again
}

// coversDeletion reports whether the confirmation applies to a deletion of its name. To agree to the deletion of another cluster's
// record is more than to agree to the deletion.
func (c Confirmation) coversDeletion(v Verdict) bool {
	covers := func(ground string) bool { return c.Covers(ground, v.GroundSince) }
	return covers(v.GroundText()) || covers(groundText(v.Ground, retention.OtherCluster)) || covers(groundText(v.AlsoApplies, v.Cause)) ||
		v.HasMoved && covers(movedGround)
}

const movedGround = "moved" // see retention.Finding.HasMoved

// GroundsAfterEdit returns the grounds of the deletions that can follow from an edit of a rule. They need no second confirmation.
func GroundsAfterEdit() []string {
	return []string{string(retention.Dropped), string(retention.NoAddress), string(retention.Presumed), movedGround}
}

// GroundText returns the Confirmation.Ground for a deletion.
func (v Verdict) GroundText() string { return groundText(v.Ground, v.Cause) }

func groundText(ground retention.Ground, cause retention.Cause) string {
	if cause == retention.OtherCluster {
		return string(ground) + "-cluster"
	}
	return string(ground)
}

// groundSinceBy returns Verdict.GroundSince in Unix nanoseconds, or 0 if this process has seen nothing else of the record.
func (d *Candidate) groundSinceBy(before *recordState, now time.Time) int64 {
	ground := d.finding.Ground
	stillApplies := before.ground == ground || before.ground == d.finding.AlsoApplies
	switch {
	case !stillApplies && before.ground != retention.Undecided && ground != retention.Undecided:
		return now.UnixNano()
	case ground != retention.Gone || d.Record.GivenUpAt.IsZero():
		return before.changed
	}
	return max(before.changed, d.Record.GivenUpAt.UnixNano()) // the object can return and vanish between two synchronizations
}

// Confirmations has the confirmations of each name. Its keys only have a View and a Name.
type Confirmations map[Key][]Confirmation

// NewConfirmations groups confirmations by their names.
func NewConfirmations(all []Confirmation) Confirmations {
	byName := Confirmations{}
	for _, c := range all {
		name := Key{View: c.View, Name: c.Host}
		byName[name] = append(byName[name], c)
	}
	return byName
}

// Cover reports whether any confirmation of a name applies to a ground that has lasted since a time.
func (all Confirmations) Cover(view, name, ground string, since time.Time) bool {
	return slices.ContainsFunc(all[Key{View: view, Name: name}], func(c Confirmation) bool { return c.Covers(ground, since) })
}

func (all Confirmations) coverDeletion(v Verdict) bool {
	return slices.ContainsFunc(all[Key{View: v.View, Name: v.Name}], func(c Confirmation) bool { return c.coversDeletion(v) })
}
