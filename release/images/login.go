package images

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/docker/cli/cli/config"
	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
)

// logins returns the logins of docker and podman for a repository, or an anonymous one. The error is about files and credential helpers
// that could not be used, and does not invalidate the others.
func logins(ctx context.Context, repository name.Repository) (found []authn.Authenticator, err error) {
	add := func(login authn.Authenticator, loginErr error) {
		if err = errors.Join(err, loginErr); loginErr == nil && login != authn.Anonymous {
			found = append(found, login)
		}
	}
	add(authn.Resolve(ctx, authn.DefaultKeychain, repository)) // it ignores podman's files if docker has one
	for _, file := range podmanFiles() {
		add(podmanLogin(file, repository))
	}
	if len(found) == 0 {
		found = append(found, authn.Anonymous)
	}
	return found, err
}

// podmanFiles returns the files that can have a login of podman, as in containers-auth.json(5).
func podmanFiles() []string {
	if file := os.Getenv("REGISTRY_AUTH_FILE"); file != "" {
		return []string{file}
	}
	temporary := fmt.Sprintf("/run/containers/%d/auth.json", os.Getuid())
	if dir := os.Getenv("XDG_RUNTIME_DIR"); dir != "" {
		temporary = filepath.Join(dir, "containers", "auth.json")
	}
	dir := os.Getenv("XDG_CONFIG_HOME")
	if dir == "" {
		dir = filepath.Join(os.Getenv("HOME"), ".config")
	}
	return []string{temporary, filepath.Join(dir, "containers", "auth.json")}
}

// podmanLogin returns the login for the longest prefix of a repository that a file has.
func podmanLogin(file string, repository name.Repository) (authn.Authenticator, error) {
	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return authn.Anonymous, nil
	}
	if err != nil {
		return nil, err
	}
	parsed, err := config.LoadFromReader(bytes.NewReader(text))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	key := hostOf(repository) + "/" + repository.RepositoryStr()
	for strings.Contains(key, "/") && parsed.AuthConfigs[key].Username == "" {
		key = filepath.Dir(key)
	}
	login, err := parsed.GetCredentialsStore(key).Get(key) // GetAuthConfig would use docker's key for Docker Hub
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	if login.Password == "" && login.IdentityToken == "" {
		return authn.Anonymous, nil
	}
	return authn.FromConfig(authn.AuthConfig{Username: login.Username, Password: login.Password, IdentityToken: login.IdentityToken}), nil
}

// hostOf returns the host of a repository as users write it.
func hostOf(repository name.Repository) string {
	if repository.RegistryStr() == name.DefaultRegistry {
		return "docker.io"
	}
	return repository.RegistryStr()
}
