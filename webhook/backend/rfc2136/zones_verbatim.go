package rfc2136

import (
	"context"
	"encoding/hex"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136/internal/wire"
)

// AttrData is the attribute of an RRset whose values do not determine its records, such as TXT records with several short strings. It
// contains the data of each record in hex, separated by spaces. Zones.Apply writes this data instead of the values.
const AttrData = "rdata"

// Verbatim returns the result of the last Transfer with the attribute AttrData where that is needed for an exact copy.
func (z *Zones) Verbatim(ctx context.Context, zone string, sets []backend.RRset) ([]backend.RRset, error) {
	err := z.withSession(ctx, zone, func(s *session) error {
		if s.copy == nil || len(s.copy.unusual) == 0 {
			return nil
		}
		sets = slices.Clone(sets)
		for i := range sets {
			t, _ := wire.TypeOf(sets[i].Type)
			var texts []string
			for _, data := range s.copy.unusual[key{sets[i].Name, t}] {
				texts = append(texts, hex.EncodeToString(data))
			}
			if texts != nil && s.copy.find(sets[i].Name, t).Same(&sets[i]) {
				sets[i].Attrs = map[string]string{AttrData: strings.Join(texts, " ")}
			}
		}
		return nil
	})
	return sets, err
}

// addVerbatim adds the records in the attribute AttrData to an UPDATE message.
func addVerbatim(m *wire.Update, set *backend.RRset, t wire.Type) error {
	for text := range strings.FieldsSeq(set.Attrs[AttrData]) {
		data, err := hex.DecodeString(text)
		if err != nil {
			return err
		}
		m.Add(set.Name, t, uint32(set.TTL.Seconds()), data)
	}
	return nil
}
