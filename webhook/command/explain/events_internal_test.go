package explain

import (
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestAnInstallationWithoutTheZoneDoesNotGiveTheAnswer(t *testing.T) {
	events := []corev1.Event{
		{Reason: "NamePublished", Message: "shop.example.org: published", LastTimestamp: metav1.Unix(1, 0)},
		{Reason: "NameHeld", Message: "shop.example.org: held", LastTimestamp: metav1.Unix(2, 0)},
		{Reason: "NameOutsideZones", Message: "shop.exmaple.org: not published", LastTimestamp: metav1.Unix(3, 0)},
		{Reason: "NameOutsideZones", Message: "shop.example.org: not published", LastTimestamp: metav1.Unix(4, 0)},
	}
	var got []int64
	for _, event := range sortedEvents(events) {
		got = append(got, event.LastTimestamp.Unix())
	}
	if want := []int64{3, 2, 1, 4}; !slices.Equal(got, want) {
		t.Errorf("got the order %v, want %v", got, want)
	}
}
