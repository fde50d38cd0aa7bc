// Package rollout changes the forwarding rules of one cluster: it plans and tests a change, writes it, verifies it on every
// replica, and rolls it back if the cluster's own names stop resolving.
//
// It writes the objects that the cluster's dialect selects, and a Secret with their previous content ([SecretName]). A rejected
// change is a [Report] and not an error. After an error, the same call can be repeated. Decisions are pure functions. To
// understand the package, start with [Engine.Apply]: it calls all steps, and each has its own file.
package rollout

import (
	"context"
	"log/slog"
	"net"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
	"github.com/spokedns/spokedns/corednsconfig/dialect"
	"github.com/spokedns/spokedns/corednsconfig/internal/quickcheck"
)

// Cluster is a cluster and the access to its API server.
type Cluster struct {
	// Name is used in messages, logs and Events.
	Name string
	// Config must have the permissions of [Rules]. It is copied, and each call has its own timeout.
	Config *rest.Config
}

// Wish is the desired state of a cluster.
type Wish struct {
	// Forwards are the forwarded zones and their upstreams. If there are none, everything that we wrote is removed.
	Forwards []corefile.Forward
	// Beside keeps zones that are already forwarded, as if each Wish were a DNSForwarding. They are not queried.
	Beside bool
	// Probe are existing names in the forwarded zones, for example the owner of the base domain's SOA record. They must be
	// answered, with records or NODATA, before Resolving is true. For a zone without one, its own name is queried.
	Probe []string
	// Gate specifies whether a load test is required.
	Gate GateMode
	// Attempt is an arbitrary token. After a rollback or a conflict, the same forwarding rules are only tried again with a different token.
	Attempt string
}

// GateMode specifies what happens if a candidate cannot be tested in the cluster.
type GateMode string

// The modes of the load gate.
const (
	// GateAuto tests the candidate if a CoreDNS can be started, and otherwise continues without a test. The default.
	GateAuto GateMode = ""
	// GateRequire rejects a candidate that could not be tested.
	GateRequire GateMode = "Require"
	// GateOff skips the test. The static check, the verification and the rollback remain.
	GateOff GateMode = "Off"
)

// Options configure an Engine. All fields are optional.
type Options struct {
	// Log gets one line for each decision. Nil: none.
	Log *slog.Logger
	// Notify is called for each event, in the goroutine that caused it.
	Notify func(cluster string, e Event)
	// Command starts a CoreDNS on this machine for the load test of clusters in which our pod cannot run, for example
	// {"/coredns"}; "-conf FILE" is appended. It only tests the parts of a Corefile that need no cluster. Empty: none.
	Command []string
	// Platform returns a permanent ID of the management cluster. Clusters that are configured by another one are not
	// changed, because both would remove each other's rules. Nil: there is no other.
	Platform func(context.Context) (string, error)
	// Call is the timeout of each request to the API server. 0: 10 s.
	Call time.Duration
	// Converge is how long the replicas may take to load a change. 0: 150 s.
	Converge time.Duration
	// Trial is the timeout of a load test, including the start of its pod. 0: 45 s.
	Trial time.Duration
	// Dial opens a TCP connection to a port of a pod. Nil: with port-forwarding by the API server. Callers in the pod
	// network can connect directly. For a closed port, errors.Is(err, syscall.ECONNREFUSED) must be true.
	Dial func(ctx context.Context, c Cluster, pod *corev1.Pod, port int) (net.Conn, error)
	// Planner replaces (*dialect.Dialect).Plan in tests of errors that the static check would find.
	Planner func(d *dialect.Dialect, want []corefile.Forward) (dialect.Change, error)
}

// Event is an event in a cluster.
type Event struct {
	Reason  EventReason
	Message string
}

// EventReason is the reason of a Kubernetes Event, and the value of a metric's label.
type EventReason string

// The events.
const (
	EventWritten    EventReason = "Written"    // the forwarding rules were added, changed or removed
	EventLoaded     EventReason = "Loaded"     // all replicas have loaded the change
	EventRefused    EventReason = "Refused"    // a check or test failed; nothing was written
	EventRolledBack EventReason = "RolledBack" // cluster names stopped resolving; the last good state was restored
	EventRepaired   EventReason = "Repaired"   // another program reverted the change; it was written again
	EventConflict   EventReason = "Conflict"   // another program keeps reverting the change; it is no longer written
)

// Warning reports whether the event needs attention.
func (r EventReason) Warning() bool {
	return r == EventRefused || r == EventRolledBack || r == EventConflict
}

// Types of conditions. Every Report has all of them. Steps that were not reached are Unknown with reason NotReached.
const (
	Detected  = "Detected"  // True: it is known how this cluster's DNS is configured
	Supported = "Supported" // True: the cluster's DNS supports additional zones
	Validated = "Validated" // True: the candidate passed the static check and the load test. Unknown: existing content may be invalid
	Applied   = "Applied"   // True: the configuration is written in the cluster
	Loaded    = "Loaded"    // True: all replicas have loaded it
	Resolving = "Resolving" // True: the forwarded zones resolve in the cluster. False: the upstreams do not respond, and nothing is changed
	Conflict  = "Conflict"  // True: another program keeps reverting the change
	Degraded  = "Degraded"  // True: the cluster's own names do not resolve, or a rollback could not be completed
)

// Report is the result of a call.
type Report struct {
	// Dialect is how the cluster is configured; empty: unknown.
	Dialect string
	// Conditions contains all types above, in that order, without times and generation.
	Conditions []metav1.Condition
	// Forwarded are the zones that were last written to the cluster, as they were in the Wish.
	Forwarded []string
	// FailingZones are the zones that do not resolve, with a trailing dot, if Resolving is False because of their upstreams.
	FailingZones []string
	// Hash that each replica should report for its configuration, "sha512:…"; empty: unknown.
	Hash string
	// Replicas is the number of DNS pods, and LoadedReplicas of those that have loaded the desired configuration.
	Replicas, LoadedReplicas int
	// RTT of the last successful query for a forwarded zone; 0: there was none.
	RTT time.Duration
	// Changed reports whether this call has written the cluster's configuration, including rollbacks.
	Changed bool
	// Drifted reports whether the configuration differs from the desired one, so that Apply would write it.
	Drifted bool
	// HasNewAnswers reports whether the replicas' answers have changed since Apply has compared them with those of the upstreams.
	HasNewAnswers bool
	// RolledBack is why this candidate was rolled back, by this call or an earlier one; empty: it was not.
	RolledBack string
	// Converged is the time until all replicas had loaded the change; 0: not in this call.
	Converged time.Duration
	// Restored is the time from the failure of cluster DNS until the cluster's names resolved again after a rollback; 0:
	// there was no rollback in this call.
	Restored time.Duration
	// Warnings describe side effects of the configuration, and remaining manual steps.
	Warnings []string
	// Facts show whether the rules are still written, with fewer requests than Plan; nil: only Plan can tell.
	Facts *quickcheck.Facts `json:"-"`
}

// Plan is a preview of Apply.
type Plan struct {
	Report
	// Diff is a unified diff, or empty if nothing would change. Its file names are "namespace/name/key".
	Diff string
	// Warnings are those of the Report, and those that only concern the Diff.
	Warnings []string
}

// Removed is the reason of the condition Applied, with status False, after everything that we wrote is removed.
const Removed = "Removed"

// SecretName is the Secret in the namespace of the cluster's DNS that stores the previous configuration.
const SecretName = "spokedns-corednsconfig"
