package controller

import (
	"maps"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
)

// lastEdit knows when the specs of the DNSForwardings have last changed.
//
// kubectl and Helm write objects one after the other, and a timer or the end of a job can call Reconcile between two of them. A zone that
// moves is then in no spec, and a rollout would remove it. So Reconcile waits until the edits have ended.
type lastEdit struct {
	generations map[types.UID]int64
	seenAt      time.Time
}

// quietFor notes the current DNSForwardings, and returns the time since the last change of their specs.
func (e *lastEdit) quietFor(forwardings []v1alpha1.DNSForwarding, now time.Time) time.Duration {
	generations := map[types.UID]int64{}
	for _, f := range forwardings {
		generations[f.UID] = f.Generation
	}
	if !maps.Equal(generations, e.generations) {
		e.generations, e.seenAt = generations, now
	}
	return now.Sub(e.seenAt)
}
