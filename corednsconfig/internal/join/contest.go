package join

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/corednsconfig/internal/authority"
)

// After a restore, neither the ConfigMap nor etcd may know who has a subdomain. The center cannot tell that from a free subdomain, so it
// always compares the certificates of all clusters that ask for it.

// Rival is another cluster that asks for the same subdomain.
type Rival struct {
	Cluster string
	// Credential is nil if the cluster has none. Err is why it cannot be read.
	Credential map[string][]byte
	Err        error
}

// claim is the evidence that a cluster has had a subdomain.
type claim struct {
	cluster string
	issued  time.Time // of its certificate for the subdomain; zero without one
	err     error     // why the certificate is unknown
}

// objectionTo returns why an applicant with this user in its certificate cannot have its subdomain, or "". The first that knows the
// subdomain decides: the ConfigMap, the users in etcd, or the certificates.
func (all members) objectionTo(a applicant, user string, usersInEtcd []string, byCertificates string) string {
	switch rival := all.rival(a.subdomain, a.cluster); {
	case rival != "":
		return rival + " has it"
	case all[a.subdomain].State == joined || slices.Contains(usersInEtcd, user):
		return ""
	case len(usersInEtcd) > 0:
		return "the cluster of etcd's user " + usersInEtcd[0] + " has it"
	}
	return byCertificates
}

// objectionOf returns why a cluster whose certificate was issued at this time must leave the subdomain to another one, or "". The newest
// certificate wins, because a cluster that has left can still have an older one. A rival that cannot be reached only stops a cluster
// without any certificate.
func objectionOf(issued time.Time, rivals []claim) string {
	for _, rival := range rivals {
		switch {
		case rival.issued.After(issued):
			return rival.cluster + " has it"
		case rival.err != nil && issued.IsZero():
			return fmt.Sprintf("%s also asks for it, and its certificate cannot be read: %v", rival.cluster, rival.err)
		}
	}
	return ""
}

// contest returns the objection that follows from the certificates.
func (r *Registry) contest(ctx context.Context, c center, a applicant) string {
	issued := func(credential authority.Files) time.Time {
		leaf := c.issuer.Recognize(credential)
		if leaf == nil || !strings.HasPrefix(leaf.Subject.CommonName, c.Landscape.JoinedUser(a.subdomain, "")) {
			return time.Time{}
		}
		return leaf.NotBefore
	}
	var claims []claim
	for _, rival := range r.opts.Rivals(ctx, a.cluster, a.subdomain) {
		claims = append(claims, claim{rival.Cluster, issued(rival.Credential), rival.Err})
	}
	return objectionOf(issued(a.credential), claims)
}
