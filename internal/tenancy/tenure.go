package tenancy

import (
	"slices"
	"time"
)

// ReturnTime is how long an owner that has left can get its title back.
const ReturnTime = time.Hour

// maxFormer limits Tenure.Former.
const maxFormer = 4

// Tenure is what must be remembered about a title, because neither objects nor records show it. It is stored as JSON.
type Tenure struct {
	Owner string    `json:"owner,omitempty"` // a namespace; "" if the title is free
	Left  time.Time `json:"left,omitzero"`   // since when the Owner has been away; it keeps the title for Contest.Delay
	// Former are the owners that may return, the first one first. None has a right against those before it.
	Former []Departure `json:"former,omitempty"`
	// Evicted has had the title until its owner returned. Unlike those of other refused namespaces, its records do not stay.
	Evicted string `json:"evicted,omitempty"`
}

// Departure is the end of a namespace's requests for a title, or for its addresses.
type Departure struct {
	Namespace  string    `json:"namespace"`
	At         time.Time `json:"at"`
	HadAddress bool      `json:"hadAddress,omitempty"`
}

// HasHistory reports whether the tenure knows more than the present owner.
func (t Tenure) HasHistory() bool { return !t.Left.IsZero() || len(t.Former) > 0 || t.Evicted != "" }

// Due returns when the wait for an owner that is away ends, or the zero time.
func (t Tenure) Due(delay time.Duration) time.Time {
	if t.Left.IsZero() {
		return time.Time{}
	}
	return t.Left.Add(delay)
}

// Size returns about how many bytes the tenure has as JSON.
func (t Tenure) Size() int {
	const fieldWithTime = 64
	size := fieldWithTime + len(t.Owner) + len(t.Evicted)
	for _, d := range t.Former {
		size += fieldWithTime + len(d.Namespace)
	}
	return size
}

// Following returns the tenure of a title that has no owner of its own, and so follows that of its guardian.
func (t Tenure) Following(guardian Tenure) Tenure {
	t.Owner, t.Left = guardian.Owner, guardian.Left
	for _, d := range guardian.Former {
		if d.Namespace != guardian.Owner {
			t = t.withFormer(d)
		}
	}
	return t
}

// at returns the tenure without the owners that can no longer return.
func (t Tenure) at(now time.Time) Tenure {
	if t.Left.After(now) { // the clock of another replica may be ahead
		t.Left = now
	}
	t.Former = slices.DeleteFunc(slices.Clone(t.Former), func(d Departure) bool { return now.Sub(d.At) >= ReturnTime })
	return t
}

// rank returns the position of a namespace among the former owners, or their number.
func (t Tenure) rank(namespace string) int {
	if i := slices.IndexFunc(t.Former, func(d Departure) bool { return d.Namespace == namespace }); i >= 0 {
		return i
	}
	return len(t.Former)
}

// rankOf is rank for an object. Records such as TXT are no return of an owner that has had addresses.
func (t Tenure) rankOf(x Claimant) int {
	if rank := t.rank(x.Namespace); rank < len(t.Former) && (!x.IsBeside || !t.Former[rank].HadAddress) {
		return rank
	}
	return len(t.Former)
}

// withFormer returns the tenure with a further former owner, unless it has that one already.
func (t Tenure) withFormer(d Departure) Tenure {
	if t.rank(d.Namespace) == len(t.Former) {
		t.Former = append(slices.Clip(t.Former[:min(len(t.Former), maxFormer-1)]), d)
	}
	return t
}

// passedTo returns the tenure with another owner. If that one returns, those that came after it lose their rights.
func (t Tenure) passedTo(namespace string) Tenure {
	rank := t.rank(namespace)
	if rank < len(t.Former) && t.Owner != "" && t.Owner != namespace {
		t.Evicted = t.Owner
	}
	t.Owner, t.Left, t.Former = namespace, time.Time{}, t.Former[:rank]
	return t
}
