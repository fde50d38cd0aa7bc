package retention

// Drops is which conditions of a view drop an object, with a bit for each of the first 64. A condition that cannot be decided is in neither
// set.
type Drops struct {
	Conditions any // identifies the conditions, and must be comparable
	Met, Unmet uint64
}

// ByAnnotation is the bit of the condition that the object's annotation webhook-view names other views.
const ByAnnotation uint64 = 1

// IsByAnnotation reports whether the object meets the condition ByAnnotation.
func (d Drops) IsByAnnotation() bool { return d.Met&ByAnnotation != 0 }

// AddsTo reports whether the object has been changed, so that it meets a further condition. An edit of the conditions never counts, because
// it may be a mistake.
func (d Drops) AddsTo(before Drops) bool {
	return d.Conditions == before.Conditions && d.Met&before.Unmet != 0
}
