package azuredns

import (
	"encoding/json"
	"testing"

	"github.com/Azure/azure-sdk-for-go/sdk/resourcemanager/dns/armdns"
	"github.com/Azure/azure-sdk-for-go/sdk/resourcemanager/privatedns/armprivatedns"
	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/webhook/backend"
)

// The SDK writes record sets, and recordSet reads them.
func TestRecordSetsAreReadAsWritten(t *testing.T) {
	t.Parallel()
	for typ, value := range map[string]string{
		"A": "192.0.2.1", "AAAA": "2001:db8::1", "CNAME": "host.example.net", "MX": "0 mail.example.net", "NS": "ns.example.net",
		"PTR": "host.example.net", "SRV": "0 0 443 host.example.net", "TXT": "a text",
	} {
		team := "shop"
		r := record{Key: backend.Key{Type: typ}, Set: &backend.RRset{Values: []string{value}, TTL: seconds(60)},
			Raw: stored{metadata: map[string]*string{"team": &team}}}
		for k, written := range map[kind]any{
			public:  armdns.RecordSet{Properties: publicProperties(r)},
			private: armprivatedns.RecordSet{Properties: privateProperties(r)},
		} {
			if typ == "NS" && k == private {
				continue // private zones have no NS records
			}
			content, err := json.Marshal(written)
			if err != nil {
				t.Fatal(err)
			}
			var read recordSet
			if err := json.Unmarshal(content, &read); err != nil {
				t.Fatal(err)
			}
			got := []any{read.values(), read.Properties.TTL, read.Properties.Metadata}
			if diff := cmp.Diff([]any{r.Set.Values, int64(60), r.Raw.metadata}, got); diff != "" {
				t.Errorf("%s in a %s zone, written as %s (-want +got):\n%s", typ, k, content, diff)
			}
		}
	}
}
