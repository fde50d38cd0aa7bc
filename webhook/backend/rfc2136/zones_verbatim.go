package rfc2136

import (
	"cmp"
	"context"
	"encoding/hex"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136/internal/record"
)

// AttrData is the attribute of an RRset whose values do not determine its records, such as TXT records with several short strings. It
// contains the data of each record in hex, separated by spaces. Zones.Apply writes this data instead of the values.
const AttrData = "rdata"

// Verbatim takes the sets that Transfer has returned, and adds the attribute AttrData to those that need it for an exact copy. It does not
// modify the given slice.
func (z *Zones) Verbatim(ctx context.Context, zone string, sets []backend.RRset) ([]backend.RRset, error) {
	err := z.withSession(ctx, zone, func(s *session) error {
		// The session's copy of the zone keeps the wire data of these RRsets, and only of these.
		anyNeedsData := s.copy != nil && len(s.copy.verbatimData) > 0
		if !anyNeedsData {
			return nil
		}
		sets = slices.Clone(sets)
		for i := range sets {
			s.copy.addDataAttribute(&sets[i])
		}
		return nil
	})
	return sets, err
}

// addDataAttribute sets AttrData of an RRset, if the copy has wire data for it.
func (c *zoneCopy) addDataAttribute(set *backend.RRset) {
	t, _ := record.TypeOf(set.Type)
	wireRecords := c.verbatimData[key{set.Name, t}]
	if len(wireRecords) == 0 {
		return
	}
	if current := c.find(set.Name, t); !current.Same(set) {
		return // the RRset has changed since the caller's Transfer, so the data is that of other values
	}
	var hexRecords []string
	for _, data := range wireRecords {
		hexRecords = append(hexRecords, hex.EncodeToString(data))
	}
	set.Attrs = map[string]string{AttrData: strings.Join(hexRecords, " ")}
}

// addVerbatim adds the records in the attribute AttrData to an UPDATE message.
func addVerbatim(m *updateMessage, set *backend.RRset, t uint16) {
	for text := range strings.FieldsSeq(set.Attrs[AttrData]) {
		data, err := hex.DecodeString(text)
		m.err = cmp.Or(m.err, err)
		m.Insert(m.verbatim(set.Name, t, set.TTL, data))
	}
}
