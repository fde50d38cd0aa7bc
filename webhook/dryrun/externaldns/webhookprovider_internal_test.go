package externaldns

import (
	"encoding/json"
	"reflect"
	"testing"

	"sigs.k8s.io/external-dns/endpoint"
)

func TestACopyEqualsWhatJSONTransmits(t *testing.T) {
	full := endpoint.NewEndpointWithTTL("www.example.org", "A", 60, "192.0.2.1").WithSetIdentifier("blue").WithLabel("owner", "a").
		WithProviderSpecific("aws/weight", "1")
	empty := &endpoint.Endpoint{Targets: endpoint.Targets{}, Labels: endpoint.Labels{}, ProviderSpecific: endpoint.ProviderSpecific{}}
	for _, field := range reflect.VisibleFields(reflect.TypeFor[endpoint.Endpoint]()) {
		if field.IsExported() && reflect.ValueOf(*full).FieldByIndex(field.Index).IsZero() {
			t.Errorf("the example lacks the field %s", field.Name)
		}
	}

	sent := []*endpoint.Endpoint{full, empty}
	var want []*endpoint.Endpoint
	message, err := json.Marshal(sent)
	if err != nil || json.Unmarshal(message, &want) != nil {
		t.Fatalf("%s cannot be transmitted: %v", message, err)
	}
	if got := asReceived(sent); !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
