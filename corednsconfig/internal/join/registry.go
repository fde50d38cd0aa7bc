// Package join gives clusters a subdomain and a credential in the central DNS, and revokes both when they leave.
//
// A ConfigMap in the management cluster stores which cluster has which subdomain, and the name of its user. The users in etcd follow it,
// so they return when etcd is rebuilt. A credential is a client certificate for that user. Only the cluster has its key.
package join

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/corednsconfig/central"
	"github.com/spokedns/spokedns/corednsconfig/internal/authority"
	"github.com/spokedns/spokedns/corednsconfig/internal/rotation"
	"github.com/spokedns/spokedns/internal/sleep"
)

// Options configure a Registry.
type Options struct {
	// Config is the file that describes the central DNS, and CA the directory of etcd's CA. Both are read again at each use.
	Config, CA string
	// Client is for the management cluster, and has no cache. ConfigMap stores the members.
	Client    client.Client
	ConfigMap client.ObjectKey
	// Interval is the time between comparisons of etcd's users with the members.
	Interval time.Duration
	// Call is the timeout of the first request to etcd.
	Call time.Duration
	// Rivals returns the other clusters that ask for a subdomain.
	Rivals func(ctx context.Context, cluster, subdomain string) []Rival
	// LacksCredential reports whether a cluster whose release is stalled is known to have no credential.
	LacksCredential func(ctx context.Context, cluster string) bool
	// Changed is called when Join must be called again for all clusters: the CAs have changed, or somebody has edited the ConfigMap.
	Changed func()
	Metrics *Metrics
	Log     *slog.Logger
}

// Registry manages the joined clusters. It is safe for concurrent use.
type Registry struct {
	opts    Options
	store   *store
	changed chan struct{} // a member has begun to leave

	etcdWrites   sync.Mutex
	checkedZones rotation.Cache[[]string] // by user: the zones of the landscape for which its permissions were correct
	trusted      string                   // the fingerprint of the CAs at the last synchronization
	trustedBy    sync.Map                 // by subdomain: the fingerprint of the CAs with which its cluster was last seen
}

// New returns a Registry, or an error if its files cannot be used.
func New(opts Options) (*Registry, error) {
	r := &Registry{opts: opts, store: &store{client: opts.Client, key: opts.ConfigMap, edited: opts.Changed}, changed: make(chan struct{}, 1)}
	c, err := r.load()
	if err != nil {
		return nil, err
	}
	r.trusted = c.issuer.Fingerprint()
	return r, nil
}

// applicant is a cluster that asks for a subdomain.
type applicant struct {
	cluster, subdomain string
	credential         authority.Files // the one that it has, or nil
}

// Join implements install.Central. A cluster that has the certificate of its user keeps that user. Any other gets a new user, which
// revokes the former one: a cluster that was replaced under the same name can no longer write.
func (r *Registry) Join(
	ctx context.Context, cluster, subdomain string, current map[string][]byte,
) (credential map[string][]byte, refusal string, err error) {
	c, err := r.load()
	if err != nil {
		return nil, "", err
	}
	const advice = ". To choose another, set the cluster's label " + v1alpha1.SubdomainLabel
	if problem := c.CheckSubdomain(subdomain); problem != nil {
		return nil, problem.Error() + advice, nil //nolint:nilerr // a refusal is a result
	}
	all, err := r.store.read(ctx)
	if err != nil {
		return nil, "", err
	}

	a, m := applicant{cluster, subdomain, current}, all[subdomain]
	hasCurrentPath := strings.HasPrefix(m.User, c.Landscape.JoinedUser(subdomain, "")) // landscape.path can change
	var objection string
	switch rival := all.rival(subdomain, cluster); {
	case rival != "":
		objection = rival + " has it"
		if c.issuer.NameOf(current) == m.User {
			err = r.store.update(ctx, func(all members) (members, error) { return all.withSuccessor(subdomain, cluster), nil })
		}
	case m.State == joined && hasCurrentPath && a.credential.CommonName() == m.User:
		credential, err = r.renew(ctx, c, a, m)
	default:
		credential, objection, err = r.admit(ctx, c, a)
	}
	if err == nil && objection != "" {
		refusal = fmt.Sprintf("subdomain is %q: must be one that no other cluster has, but %s", subdomain, objection) + advice
	}
	return credential, refusal, err
}

func (c center) credentialFor(user string, current authority.Files) (authority.Files, error) {
	return c.issuer.Renew(current, authority.Subject{Name: user, Lifetime: authority.Year}, time.Now())
}

// renew returns the credential of a member. It only needs etcd for a new one: a wrong CA must not replace the credentials of all clusters.
func (r *Registry) renew(ctx context.Context, c center, a applicant, m member) (authority.Files, error) {
	if leaf := c.issuer.Recognize(a.credential); leaf != nil && dayOf(leaf.NotAfter) != m.Expires {
		err := r.store.update(ctx, func(all members) (members, error) { return all.withExpiry(a.subdomain, m.User, leaf.NotAfter), nil })
		if err != nil {
			return nil, err
		}
	}
	credential, err := c.credentialFor(m.User, a.credential)
	if err != nil {
		return nil, err
	}
	if bytes.Equal(credential[authority.CertFile], a.credential[authority.CertFile]) {
		r.trustedBy.Store(a.subdomain, c.issuer.Fingerprint())
		return credential, nil
	}
	etcd, _, err := r.connect(ctx, c)
	if err != nil {
		return nil, fmt.Errorf("the cluster keeps its certificate until etcd accepts a new one: %w", err)
	}
	defer etcd.Close()
	return credential, nil
}

// admit stores a member, and then creates its user. If the subdomain may be another cluster's, it only returns that objection.
func (r *Registry) admit(ctx context.Context, c center, a applicant) (credential authority.Files, objection string, err error) {
	byCertificates := r.contest(ctx, c, a)
	etcd, hasAuthentication, err := r.connect(ctx, c)
	if err != nil {
		return nil, "", err
	}
	defer etcd.Close()
	if !hasAuthentication {
		return nil, "", errors.New("authentication is off in the central etcd, so a credential could write all names: run central-setup")
	}

	err = r.changeEtcd(ctx, func(ctx context.Context, all members) error {
		if all[a.subdomain].State == leaving {
			if err := r.dismiss(ctx, etcd, c, a.subdomain); err != nil {
				return err
			}
		}
		existing, err := central.JoinedUsers(ctx, etcd, c.Landscape)
		if err != nil {
			return err
		}
		user := c.issuer.NameOf(a.credential)
		if objection = all.objectionTo(a, user, existing[a.subdomain], byCertificates); objection != "" {
			return nil
		}
		if !slices.Contains(existing[a.subdomain], user) {
			const idLength = 10 // 50 random bits
			user = c.Landscape.JoinedUser(a.subdomain, strings.ToLower(rand.Text()[:idLength]))
		}
		if credential, err = c.credentialFor(user, a.credential); err != nil {
			return err
		}
		err = r.store.update(ctx, func(all members) (members, error) {
			next, err := all.withMember(a.subdomain, a.cluster, user)
			return next.withExpiry(a.subdomain, user, time.Now().Add(authority.Year)), err
		})
		if err != nil {
			return err
		}
		return r.createUsers(ctx, etcd, c, central.JoinedCluster{Subdomain: a.subdomain, User: user})
	})
	return credential, objection, err
}

// Leave implements controller.Central. It only stores that the cluster is leaving, so it also works while etcd is down.
func (r *Registry) Leave(ctx context.Context, cluster string) error {
	wasMember := false
	err := r.store.update(ctx, func(all members) (members, error) {
		next := all.withLeaving(cluster)
		wasMember = len(next.in(leaving)) > len(all.in(leaving))
		return next, nil
	})
	if wasMember {
		sleep.Wake(r.changed)
	}
	return err
}
