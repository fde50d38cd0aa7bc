package election

import (
	"fmt"
	"strings"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
)

// maxAge is how old the last renewal of a running leader may seem. The clocks of two machines can differ.
const maxAge = time.Minute

// AddressIn returns the leader's address for a program that is not a candidate. It is "" if the leader has none.
func AddressIn(lease *coordinationv1.Lease, now time.Time) (string, error) {
	holder, renewed := lease.Spec.HolderIdentity, lease.Spec.RenewTime
	hasHolder := holder != nil && *holder != ""
	isRenewed := renewed != nil && now.Sub(renewed.Time) <= maxAge
	if !hasHolder || !isRenewed {
		return "", fmt.Errorf("no replica renews the Lease %s", lease.Name)
	}
	address, isOfHolder := strings.CutPrefix(lease.Annotations[addressAnnotation], *holder+" ") // the annotation is "IDENTITY ADDRESS"
	if !isOfHolder {
		return "", nil
	}
	return address, nil
}
