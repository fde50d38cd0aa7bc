package checkpoint

import (
	"encoding/json"
	"fmt"
	"reflect"
	"testing"
	"time"

	"github.com/spokedns/spokedns/internal/tenancy"
	"github.com/spokedns/spokedns/zonecontroller/content"
)

// Every later release must read these tenures.
func TestStoredTenures(t *testing.T) {
	const stored = `{"tenures":{"www.example.org":{"owner":"blog","left":"2027-01-01T00:00:00Z","evicted":"crm",` +
		`"partlyLeft":"2027-01-01T00:00:00Z","former":[{"namespace":"shop","at":"2027-01-01T00:00:00Z","hadAddress":true}]}}}`
	at := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	want := content.Tenures{"www.example.org": {PartlyLeft: at, Tenure: tenancy.Tenure{
		Owner: "blog", Left: at, Evicted: "crm", Former: []tenancy.Departure{{Namespace: "shop", At: at, HadAddress: true}},
	}}}
	var got Zone
	if err := json.Unmarshal([]byte(stored), &got); err != nil || !reflect.DeepEqual(got.Tenures, want) {
		t.Errorf("%+v, %v, want %+v", got.Tenures, err, want)
	}
}

func TestTenuresAreBounded(t *testing.T) {
	const hosts = 10_000
	title := func(i int) tenancy.Title { return tenancy.Title(fmt.Sprintf("preview-%d.example.org", i)) }
	all := content.Tenures{"www.example.org": {Tenure: tenancy.Tenure{Owner: "shop", Evicted: "blog"}}}
	for i := range hosts {
		all[title(i)] = content.Tenure{Tenure: tenancy.Tenure{Former: []tenancy.Departure{{Namespace: "previews", At: time.Unix(int64(i), 1)}}}}
	}
	fitting := Fitting(all)
	text, err := json.Marshal(fitting)
	if err != nil || len(text) > tenuresSize {
		t.Errorf("%d bytes, %v", len(text), err)
	}
	if fitting["www.example.org"].Owner == "" || fitting[title(hosts-1000)].Former == nil {
		t.Errorf("the %d tenures lack the host with an owner, or one of the last departures", len(fitting))
	}
}
