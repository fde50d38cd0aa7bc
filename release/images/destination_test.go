package images_test

import (
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/release/images"
)

// logIn gives docker and podman a login each, unless its password is empty. It hides the logins of this computer.
func (r rules) logIn(t *testing.T, ofDocker, ofPodman string) {
	t.Helper()
	dir := t.TempDir()
	for _, name := range []string{"HOME", "DOCKER_CONFIG", "XDG_RUNTIME_DIR", "XDG_CONFIG_HOME"} {
		t.Setenv(name, dir)
	}
	t.Setenv("REGISTRY_AUTH_FILE", "")
	write := func(file, key, secret string) {
		login := fmt.Sprintf(`{"auth": %q}`, base64.StdEncoding.EncodeToString([]byte("user:"+secret)))
		if r.auth == tokenForRefreshToken {
			login = fmt.Sprintf(`{"auth": %q, "identitytoken": %q}`, base64.StdEncoding.EncodeToString([]byte("user:")), secret)
		}
		if secret == "" {
			key = "unrelated.example.org"
		}
		file = filepath.Join(dir, file)
		text := fmt.Appendf(nil, `{"auths": {%q: %s}}`, key, login)
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, text, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	host, _, _ := strings.Cut(r.registry, "/")
	write("config.json", cmp.Or(r.loginKey, host), ofDocker)
	write("containers/auth.json", host, ofPodman)
}

// twoBuilds returns different images of the same version, as after an edit that is not committed.
func twoBuilds(t *testing.T) (first, second []images.Image, source images.Source) {
	t.Helper()
	root := tinyCheckout(t)
	o := images.Options{Root: root, Dir: root, Programs: []string{"tiny"}, Source: tinySource(t, root)}
	o.Source.Version += "-dirty"
	first = build(t, o)
	o.Source.Time = o.Source.Time.Add(time.Second)
	return first, build(t, o), o.Source
}

func TestEachRegistryGetsEachBuild(t *testing.T) {
	first, second, source := twoBuilds(t)
	for name, r := range hostedRegistries() {
		t.Run(name, func(t *testing.T) {
			r.logIn(t, password, "")
			server := newHosted(r)
			var tags []string
			for i, built := range [][]images.Image{first, first, second} {
				destination, err := images.Open(t.Context(), r.registry, []string{"tiny"}, server)
				if err != nil {
					t.Fatal(err)
				}
				if got, err := destination.Architectures(t.Context(), "tiny", source.Release); err != nil || len(got) != min(i, 1) {
					t.Errorf("before push %d, the architectures are %q, %v", i, got, err)
				}
				var log strings.Builder
				tag, err := destination.PushBuild(t.Context(), built, source.Version, source.Tags(), &log)
				if got, _ := destination.Architectures(t.Context(), "tiny", tag); err != nil || !slices.Equal(got, []string{"amd64"}) {
					t.Fatalf("push %d has the architectures %q, %v", i, got, err)
				}
				if isStuck := i == 2 && r.immutable.status != 0; strings.Contains(log.String(), "image.tag to "+tag) != isStuck {
					t.Errorf("push %d prints:\n%s", i, &log)
				}
				tags = append(tags, tag)
			}
			if tags[0] != tags[1] || tags[1] == tags[2] {
				t.Errorf("the tags are %q", tags)
			}
		})
	}
}

func TestEachRegistrySaysWhatToPrepare(t *testing.T) {
	for name, r := range hostedRegistries() {
		for _, c := range []struct{ registry, docker, podman, want string }{
			{registry: r.wrong, docker: password, want: r.advice},
			{registry: r.registry, want: r.loginAdvice},
			{registry: r.registry, docker: "expired", want: r.loginAdvice},
			{registry: r.registry, podman: password},
			{registry: r.registry, docker: "expired", podman: password},
		} {
			r.logIn(t, c.docker, c.podman)
			if _, err := images.Open(t.Context(), c.registry, []string{"tiny", "other"}, newHosted(r)); !isWantedImageError(err, c.want) {
				t.Errorf("%s: %+v: got %v", name, c, err)
			}
		}
		if advice := images.PullAdvice(r.registry); !strings.Contains(advice, "global.imagePullSecrets") {
			t.Errorf("%s: the advice for nodes is %q", name, advice)
		}
	}
}

func TestPodmanWorksBesideABrokenDockerAndWithALoginForAPath(t *testing.T) {
	r := hostedRegistries()["Quay"]
	r.logIn(t, "", "")
	t.Setenv("REGISTRY_AUTH_FILE", filepath.Join(t.TempDir(), "auth.json"))
	if err := os.WriteFile(filepath.Join(os.Getenv("DOCKER_CONFIG"), "config.json"), []byte(`{"credsStore": "gone"}`), 0o600); err != nil {
		t.Fatal(err)
	}
	for logins, want := range map[string]string{
		``: "docker-credential-gone",
		`"quay.io": {"username": "a", "password": "b"}, "quay.io/company": {"username": "a", "password": "` + password + `"}`: "",
	} {
		if err := os.WriteFile(os.Getenv("REGISTRY_AUTH_FILE"), []byte(`{"auths": {`+logins+`}}`), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := images.Open(t.Context(), r.registry, []string{"tiny"}, newHosted(r)); !isWantedImageError(err, want) {
			t.Errorf("with %s: got %v, want %q", logins, err, want)
		}
	}
}

func TestARefusedNewTagIsAnError(t *testing.T) {
	built, _, source := twoBuilds(t)
	storage := newHosted(rules{}).storage
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		if q.Method == http.MethodPut && strings.HasSuffix(q.URL.Path, "/"+source.Release) {
			refusal{403, "DENIED", "the quota is used up"}.write(w)
			return
		}
		storage.ServeHTTP(w, q)
	}))
	defer server.Close()
	destination := open(t, strings.TrimPrefix(server.URL, "http://"))
	if _, err := destination.PushBuild(t.Context(), built, source.Version, source.Tags(), t.Output()); !isWantedImageError(err, "quota") {
		t.Error(err)
	}
}

func TestAllHostsOfECRAreKnown(t *testing.T) {
	for _, host := range []string{"dkr.ecr.eu-west-1.amazonaws.com", "dkr-ecr.eu-west-1.on.aws", "dkr-ecr-fips.us-east-1.on.aws"} {
		if advice := images.PullAdvice("123456789012." + host + "/spokedns"); !strings.Contains(advice, "ECR") {
			t.Errorf("%s: the advice for nodes is %q", host, advice)
		}
	}
}
