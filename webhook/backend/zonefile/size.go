package zonefile

import "fmt"

const (
	maxRecords = 1 << 18 // more records than a Kubernetes API server could store as objects
	maxText    = 16 << 20
)

// Size counts the content of a zone file. A few lines with $GENERATE can create more records than fit into memory.
type Size struct{ records, text uint64 }

// Add adds records and bytes of text, including those of included files and generated records. It returns an error if the zone exceeds a
// limit.
func (s *Size) Add(records, text uint64) error {
	s.records += records
	s.text += text
	switch {
	case s.records > maxRecords:
		return fmt.Errorf("the zone has more than %d records, which is the maximum", maxRecords)
	case s.text > maxText:
		return fmt.Errorf("the zone has more than %d MiB of text, included and generated records counted, which is the maximum", maxText>>20)
	}
	return nil
}
