// Package content determines which RRsets a DNSZone and its DNSRecords specify, which objects are invalid, and which changes
// a server needs. It is pure.
//
// An object never replaces records that another one has published. Among new records, those of the older object are used. Package tenancy
// decides which namespace has a host. An invalid object does not affect others.
package content

import (
	"cmp"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// Fault is an error in an object.
type Fault struct {
	Reason  string // reason for the status condition, from package v1alpha1
	Field   string // path in the object: "spec.values[1]"; empty when it is about the whole object
	Message string // names the value and what would be right
}

// Error returns, for example, `spec.values[1]: "mail": must be …`.
func (f Fault) Error() string {
	if f.Field == "" {
		return f.Message
	}
	return f.Field + ": " + f.Message
}

func fault(reason, field, format string, args ...any) *Fault {
	return &Fault{Reason: reason, Field: field, Message: fmt.Sprintf(format, args...)}
}

// Older orders objects by age, and then by namespace and name. In a conflict, the first object is used.
func Older(a, b metav1.Object) int {
	at, bt := a.GetCreationTimestamp(), b.GetCreationTimestamp()
	return cmp.Or(at.Compare(bt.Time), cmp.Compare(a.GetNamespace(), b.GetNamespace()), cmp.Compare(a.GetName(), b.GetName()))
}

func idOf(o metav1.Object) types.NamespacedName {
	return types.NamespacedName{Namespace: o.GetNamespace(), Name: o.GetName()}
}
