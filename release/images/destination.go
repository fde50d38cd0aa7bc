package images

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/remote/transport"
)

// CheckRegistry reports why images cannot have references in a registry and path.
func CheckRegistry(registry string) error {
	if _, err := name.NewRepository(registry + "/webhook"); err != nil || strings.Contains(registry, "://") {
		return fmt.Errorf("REGISTRY: %q: must be a host and a path in lower case, without https://, such as registry.example.org/dns", registry)
	}
	return nil
}

// Destination is a registry and path with repositories that accept pushes.
type Destination struct {
	registry     string
	repositories map[string]repository // by their names below the path
}

// repository is a repository with the login that may push to it.
type repository struct {
	name.Repository
	login     authn.Authenticator
	transport http.RoundTripper
}

// Open checks that each of some repositories, such as "webhook", accepts a push. Its error says what users must prepare, so call it before
// the build. Programs use remote.DefaultTransport.
func Open(ctx context.Context, registry string, names []string, through http.RoundTripper) (Destination, error) {
	d := Destination{registry: registry, repositories: map[string]repository{}}
	if registry == Registry {
		return d, fmt.Errorf("REGISTRY: %q is only an example: must be a registry from which your cluster can pull", registry)
	}
	var missing []name.Repository
	for _, n := range names {
		parsed, err := name.NewRepository(registry + "/" + n)
		if err != nil {
			return d, errors.Join(CheckRegistry(registry), err)
		}
		r := repository{Repository: parsed, transport: through}
		switch err := r.logIn(ctx); {
		case isUnknownName(err):
			missing = append(missing, parsed)
		case err != nil:
			return d, fmt.Errorf("REGISTRY: images cannot be pushed to %s with your login of docker or podman: %w\n%s",
				registry, err, serviceOf(parsed).push)
		}
		d.repositories[n] = r
	}
	if missing != nil {
		return d, errorOfMissing(registry, missing)
	}
	return d, nil
}

// logIn selects the first login that may push, because that of docker can have expired while that of podman works.
func (r *repository) logIn(ctx context.Context) error {
	candidates, unreadable := logins(ctx, r.Repository)
	var refusal error
	for _, r.login = range candidates {
		err := remote.CheckPushPermission(r.Tag("check"), r, r.transport)
		if err == nil || isUnknownName(err) {
			return err
		}
		if refusal == nil {
			refusal = err
		}
	}
	return errors.Join(refusal, unreadable)
}

// Resolve implements authn.Keychain.
func (r *repository) Resolve(authn.Resource) (authn.Authenticator, error) { return r.login, nil }

// options returns how to make requests. They always have a token for pushing, because Docker Hub and others refuse a token for pulling
// while the repository does not exist.
func (r *repository) options(ctx context.Context) ([]remote.Option, error) {
	withToken, err := transport.NewWithContext(ctx, r.Registry, r.login, transport.NewRetry(r.transport),
		[]string{r.Scope(transport.PushScope)})
	if err != nil {
		return nil, fmt.Errorf("log in to %s: %w", r.Repository, err)
	}
	return []remote.Option{remote.WithContext(ctx), remote.WithTransport(withToken)}, nil
}

func isUnknownName(err error) bool {
	response, hasResponded := errors.AsType[*transport.Error](err)
	return hasResponded && slices.ContainsFunc(response.Errors, func(d transport.Diagnostic) bool {
		return d.Code == transport.NameUnknownErrorCode
	})
}

// errorOfMissing names all missing repositories, with the commands that create them if those are known.
func errorOfMissing(registry string, missing []name.Repository) error {
	s := serviceOf(missing[0])
	var lines []string
	for _, r := range missing {
		lines = append(lines, "  "+strings.TrimSpace(s.create+" "+r.RepositoryStr()))
	}
	if s.create == "" {
		lines = append(lines, s.push)
	}
	return fmt.Errorf("REGISTRY: %q: must have these repositories before the first push:\n%s", registry, strings.Join(lines, "\n"))
}

// Login returns the credentials that may push to one of the repositories.
func (d Destination) Login(ctx context.Context, name string) (*authn.AuthConfig, error) {
	return authn.Authorization(ctx, d.repositories[name].login)
}

// PullAdvice says what nodes need to pull from a valid registry and path.
func PullAdvice(registry string) string {
	repository, _ := name.NewRepository(registry + "/webhook")
	return serviceOf(repository).pull
}
