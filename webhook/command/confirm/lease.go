package confirm

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	authenticationv1 "k8s.io/api/authentication/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	authenticationclient "k8s.io/client-go/kubernetes/typed/authentication/v1"
	coordinationclient "k8s.io/client-go/kubernetes/typed/coordination/v1"
	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/webhook/server/confirmation"
	"github.com/spokedns/spokedns/webhook/status"
)

// apiTimeout limits each request to the API server.
const apiTimeout = 15 * time.Second

// lease is the webhook's Lease, with the permissions of the user.
type lease struct {
	*confirmation.Store
	name string // NAMESPACE/NAME
	user string // "" if the API server does not say
}

// openLease returns the Lease with this name. It fails if that does not exist, because the kubeconfig is then for another cluster.
func (c *command) openLease(ctx context.Context, name string) (*lease, error) {
	namespace, nameInNamespace, hasLease := strings.Cut(name, "/")
	if !hasLease {
		return nil, errors.New("the webhook has no Lease to which a confirmation could be written: set server.stateLease")
	}
	api, err := c.API()
	if err != nil {
		return nil, err
	}
	api.Timeout = apiTimeout
	client, err := coordinationclient.NewForConfig(api)
	if err != nil {
		return nil, err
	}
	leases := client.Leases(namespace)
	l := &lease{Store: confirmation.NewStore(leases, nameInNamespace), name: name, user: userOf(ctx, api)}
	_, err = leases.Get(ctx, nameInNamespace, metav1.GetOptions{})
	return l, l.describe(err)
}

// userOf returns the name under which the API server knows the user, or "".
func userOf(ctx context.Context, api *rest.Config) string {
	client, err := authenticationclient.NewForConfig(api)
	if err != nil {
		return ""
	}
	review, err := client.SelfSubjectReviews().Create(ctx, &authenticationv1.SelfSubjectReview{}, metav1.CreateOptions{})
	if err != nil {
		return ""
	}
	return review.Status.UserInfo.Username
}

func (l *lease) String() string { return "Lease " + l.name }

func (l *lease) addAsManyAsFit(ctx context.Context, names []status.Name, seenAt time.Time) (added []status.Name, _ error) {
	for ; len(names) > 0; names = names[:len(names)/2] {
		if err := l.Add(ctx, l.user, confirmation.Of(names, seenAt)); !errors.Is(err, confirmation.ErrFull) {
			return names, l.describe(err)
		}
	}
	return nil, nil
}

func (l *lease) describe(err error) error {
	switch {
	case err == nil:
		return nil
	case apierrors.IsForbidden(err):
		return fmt.Errorf("a confirmation needs permission to get and update Lease %s: %w", l.name, err)
	case apierrors.IsNotFound(err):
		return fmt.Errorf("the webhook's Lease %s does not exist: check that the kubeconfig is for its cluster", l.name)
	}
	return fmt.Errorf("the webhook's Lease %s: %w", l.name, err)
}
