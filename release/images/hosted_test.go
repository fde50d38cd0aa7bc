package images_test

import (
	"cmp"
	"encoding/json"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync"

	"github.com/google/go-containerregistry/pkg/registry"
)

// refusal is an error response of a registry.
type refusal struct {
	status        int
	code, message string
}

func (r refusal) write(w http.ResponseWriter) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(r.status)
	_ = json.NewEncoder(w).Encode(map[string]any{"errors": []map[string]string{{"code": r.code, "message": r.message}}})
}

// authentication is how a registry wants its login.
type authentication int

const (
	tokenForPassword authentication = iota
	tokenForRefreshToken
	basic
)

// rules are those of a hosted registry.
type rules struct {
	registry string // a valid REGISTRY
	loginKey string // under which docker stores the login, if that is not the host
	auth     authentication

	accepted     string  // a regular expression for the repositories that accept a push
	unaccepted   refusal // for other repositories
	hidesMissing bool    // a token for pulling is worthless while a repository is empty
	immutable    refusal // for a second push to a tag, if the registry can be set up that way

	wrong, advice string // a REGISTRY that the rules refuse, and what users must then read
	loginAdvice   string
}

// hostedRegistries follows the sources of Harbor and Quay, and the documents and reported errors of the others. These do not show the
// statuses for an immutable tag, except Harbor's, nor the codes of ACR, Docker Hub and Quay, so the table varies them.
func hostedRegistries() map[string]rules {
	const ecr = "123456789012.dkr.ecr.eu-west-1.amazonaws.com"
	return map[string]rules{
		"ECR": {
			registry: ecr + "/spokedns", auth: basic, accepted: `spokedns/(tiny|other)`,
			unaccepted: refusal{404, "NAME_UNKNOWN", "The repository does not exist in the registry with id '123456789012'"},
			immutable:  refusal{400, "TAG_INVALID", "The image tag already exists and cannot be overwritten because the tag is immutable."},
			wrong:      ecr + "/dns",
			advice: "  aws ecr create-repository --region eu-west-1 --repository-name dns/tiny\n" +
				"  aws ecr create-repository --region eu-west-1 --repository-name dns/other",
			loginAdvice: "aws ecr get-login-password --region eu-west-1 | docker login --username AWS --password-stdin " + ecr,
		},
		"ACR": {
			registry: "company-a1b2c3.azurecr.io/spokedns", auth: tokenForRefreshToken, accepted: `spokedns/.+`, // a token's scope map
			unaccepted: refusal{401, "UNAUTHORIZED", "authentication required"},
			immutable:  refusal{405, "UNSUPPORTED", "The operation is disallowed on this registry, repository or image."},
			wrong:      "company-a1b2c3.azurecr.io/dns", advice: "a role that may push", loginAdvice: "az acr login --name company",
		},
		"Artifact Registry": {
			registry: "europe-west1-docker.pkg.dev/project/spokedns", accepted: `project/spokedns/.+`,
			unaccepted: refusal{400, "NAME_INVALID", "Missing image name."},
			immutable:  refusal{400, "MANIFEST_INVALID", "cannot update tag. The repository has enabled tag immutability"},
			wrong:      "europe-west1-docker.pkg.dev/project", advice: "europe-west1-docker.pkg.dev/PROJECT/REPOSITORY",
			loginAdvice: "gcloud auth configure-docker europe-west1-docker.pkg.dev",
		},
		"GHCR": {
			registry: "ghcr.io/someone/spokedns", accepted: `someone/.+`, hidesMissing: true,
			unaccepted: refusal{403, "DENIED", "permission_denied: write_package"},
			wrong:      "ghcr.io/spokedns", advice: "ghcr.io/OWNER/", loginAdvice: "write:packages",
		},
		"Docker Hub": {
			registry: "docker.io/someone", loginKey: "https://index.docker.io/v1/", accepted: `someone/[^/]+`, hidesMissing: true,
			unaccepted: refusal{401, "UNAUTHORIZED", "authentication required"},
			immutable:  refusal{403, "DENIED", "the tag is immutable"},
			wrong:      "docker.io/someone/spokedns", advice: "docker.io/USER without a further path", loginAdvice: "docker login",
		},
		"Quay": {
			registry: "quay.io/company", accepted: `company/.+`, hidesMissing: true,
			unaccepted: refusal{401, "UNAUTHORIZED", "access to the requested resource is not authorized"},
			immutable:  refusal{409, "TAG_IMMUTABLE", "the tag is immutable"},
			wrong:      "quay.io", advice: "quay.io/ORGANIZATION", loginAdvice: "docker login quay.io",
		},
		"Harbor": {
			registry: "harbor.example.org/spokedns", accepted: `spokedns/.+`,
			unaccepted: refusal{401, "UNAUTHORIZED", "project dns not found"},
			immutable:  refusal{412, "PRECONDITION", "Failed to process request due to the tag configured as immutable."},
			wrong:      "harbor.example.org/dns", advice: "harbor.example.org/PROJECT", loginAdvice: "docker login harbor.example.org",
		},
	}
}

const password = "secret"

// hosted is a registry in memory that applies rules. As an http.RoundTripper, it responds for every host without using the network.
type hosted struct {
	rules
	storage http.Handler
	filled  sync.Map // the repositories that have a manifest
}

func newHosted(r rules) *hosted {
	return &hosted{rules: r, storage: registry.New(registry.Logger(log.New(io.Discard, "", 0)))}
}

func (h *hosted) RoundTrip(q *http.Request) (*http.Response, error) {
	q = q.Clone(q.Context())
	q.Body = cmp.Or[io.ReadCloser](q.Body, http.NoBody)
	defer q.Body.Close()
	w := httptest.NewRecorder()
	if q.URL.Path == "/token" {
		h.serveToken(w, q)
	} else {
		h.serveAPI(w, q)
	}
	response := w.Result()
	response.Request = q
	return response, nil
}

// serveToken responds with a token that lists its scopes. An anonymous user gets a token without any.
func (h *hosted) serveToken(w http.ResponseWriter, q *http.Request) {
	_ = q.ParseForm()
	_, given, _ := q.BasicAuth()
	if h.auth == tokenForRefreshToken {
		given = q.PostForm.Get("refresh_token")
	}
	switch given {
	case "":
		_ = json.NewEncoder(w).Encode(map[string]string{"access_token": "anonymous"})
	case password:
		_ = json.NewEncoder(w).Encode(map[string]string{"access_token": strings.Join(q.Form["scope"], " ")})
	default:
		refusal{401, "UNAUTHORIZED", "invalid login"}.write(w)
	}
}

func (h *hosted) serveAPI(w http.ResponseWriter, q *http.Request) {
	parts := regexp.MustCompile(`^/v2/(?:(.+)/(manifests|blobs)/(.*))?$`).FindStringSubmatch(q.URL.Path)
	repository, kind, reference := parts[1], parts[2], parts[3]
	isManifestPush := q.Method == http.MethodPut && kind == "manifests"
	switch {
	case !h.authorizes(q, repository):
		challenge := `Bearer realm="https://` + q.URL.Host + `/token",service="registry"`
		if h.auth == basic {
			challenge = `Basic realm="registry"`
		}
		w.Header().Set("WWW-Authenticate", challenge)
		refusal{401, "UNAUTHORIZED", "authentication required"}.write(w)
	case !regexp.MustCompile("^" + h.accepted + "$").MatchString(repository):
		h.unaccepted.write(w)
	case isManifestPush && h.immutable.status != 0 && !strings.Contains(reference, ":") && h.has(q): // ECR even refuses the same image
		h.immutable.write(w)
	default:
		if isManifestPush {
			h.filled.Store(repository, true)
		}
		h.storage.ServeHTTP(w, q)
	}
}

func (h *hosted) authorizes(q *http.Request, repository string) bool {
	if h.auth == basic {
		_, given, _ := q.BasicAuth()
		return given == password
	}
	grants := func(action string) bool {
		return strings.Contains(q.Header.Get("Authorization"), "repository:"+repository+":"+action)
	}
	_, isFilled := h.filled.Load(repository)
	isRead := q.Method == http.MethodGet || q.Method == http.MethodHead
	return grants("push") || grants("pull") && isRead && (isFilled || !h.hidesMissing)
}

// has reports whether the manifest at the URL of a request exists.
func (h *hosted) has(q *http.Request) bool {
	w := httptest.NewRecorder()
	h.storage.ServeHTTP(w, httptest.NewRequestWithContext(q.Context(), http.MethodHead, q.URL.String(), nil))
	return w.Code == http.StatusOK
}
