package pod

import (
	"context"
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/internal/shell"
)

const zonesGroup = "/apis/dns.spokedns.io/v1alpha1"

// maxOfAKind is the number of objects of one kind whose conditions are reported.
const maxOfAKind = 5

// zoneObject is an object of zonecontroller.
type zoneObject struct {
	Metadata metav1.ObjectMeta
	Spec     struct { // only a DNSRecord has these fields
		Name, Type string
		Values     []string
	}
	Status struct {
		Conditions []metav1.Condition
		FQDN, Zone string // only a DNSRecord has these fields
	}
}

// checkConditions reports what zonecontroller says about the release's servers and zones, and about the records of all namespaces.
func (in *inspection) checkConditions(ctx context.Context) {
	servers := inNamespace[zoneObject](ctx, in, zonesGroup, "dnsservers", "")
	in.addConditions("dnsserver", servers)
	in.addConditions("dnszone", inNamespace[zoneObject](ctx, in, zonesGroup, "dnszones", ""))
	if len(servers) == 0 {
		return
	}
	records, err := listAll[zoneObject](ctx, in.api, zonesGroup+"/dnsrecords", "")
	if err != nil {
		in.unread = append(in.unread, "dnsrecords")
	}
	in.addConditions("dnsrecord", records)
}

func (in *inspection) addConditions(kind string, objects []zoneObject) {
	var all []Problem
	for _, o := range objects {
		if trouble := o.trouble(); trouble != "" {
			all = append(all, Problem{
				Severity: Suspicious, Message: fmt.Sprintf("%s/%s/%s %s", kind, o.Metadata.Namespace, o.Metadata.Name, trouble),
				Fix: o.fix(kind, trouble),
			})
		}
	}
	if more := len(all) - maxOfAKind; more > 0 {
		all = append(all[:maxOfAKind], Problem{Severity: Suspicious, Message: fmt.Sprintf("%d more of kind %s have a problem", more, kind)})
	}
	in.add("status", all...)
}

func (o *zoneObject) fix(kind, trouble string) string {
	// zonecontroller gives this advice if a DNSRecord conflicts with a record of another program, which may be the webhook.
	isRecordInConflict := o.Status.FQDN != "" && strings.Contains(trouble, "delete it in DNS")
	if isRecordInConflict {
		return "first run `spokedns explain " + shell.Quote(o.Status.FQDN) + "`. If it names an object, that would restore a deleted record: " +
			"remove the name from the object, or delete the DNSRecord"
	}
	return seeCommand("kubectl -n " + o.Metadata.Namespace + " describe " + kind + "s.dns.spokedns.io " + o.Metadata.Name)
}

// trouble describes the status of an object that does not work as specified, or returns "".
func (o *zoneObject) trouble() string {
	ready := meta.FindStatusCondition(o.Status.Conditions, "Ready")
	degraded := meta.FindStatusCondition(o.Status.Conditions, "Degraded")
	switch {
	case ready == nil || ready.ObservedGeneration < o.Metadata.Generation:
		return "has no current status. If that lasts, zonecontroller does not run, or does not read it"
	case ready.Status != metav1.ConditionTrue:
		return "is not ready (" + ready.Reason + "): " + ready.Message
	case degraded != nil && degraded.Status == metav1.ConditionTrue:
		return "is degraded (" + degraded.Reason + "): " + degraded.Message
	}
	return ""
}
