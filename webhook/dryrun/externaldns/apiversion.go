package externaldns

import (
	"fmt"
	"net/http"
	"path"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/rest"
)

// apiVersion is a resource that has the same fields in two API versions. The external-dns that is linked into this program requests
// one of them, while the release that it imitates reads the other.
type apiVersion struct {
	group, resource string
	linked          string // the version that the linked release of external-dns requests
	read            string // the version that is read from the cluster instead
}

// withAPIVersion returns a cluster whose clients get the version v.read. If the cluster does not serve it, they warn and get v.linked.
func withAPIVersion(cluster *rest.Config, v apiVersion, warn func(string)) *rest.Config {
	cluster = rest.CopyConfig(cluster)
	cluster.Wrap(func(next http.RoundTripper) http.RoundTripper { return versionTransport{v, next, warn} })
	return cluster
}

type versionTransport struct {
	apiVersion
	next http.RoundTripper
	warn func(string)
}

// RoundTrip implements http.RoundTripper.
func (t versionTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	linked, read := t.group+"/"+t.linked, t.group+"/"+t.read
	before, after, isInGroup := strings.Cut(request.URL.Path, "/apis/"+linked+"/")
	if !isInGroup || path.Base(after) != t.resource {
		return t.next.RoundTrip(request)
	}

	// Request the other version, and relabel the objects in the response as the version that the client expects.
	other := request.Clone(request.Context())
	other.URL.Path = before + "/apis/" + read + "/" + after
	converting := editingTransport{next: t.next, marker: []byte(read), edit: func(u *unstructured.Unstructured) {
		if u.GetAPIVersion() == read {
			u.SetAPIVersion(linked)
		}
	}}
	response, err := converting.RoundTrip(other)
	if err != nil || response.StatusCode != http.StatusNotFound {
		return response, err
	}

	// The cluster lacks the version, so the imitated external-dns would not start. The dry run continues with the original request.
	response.Body.Close()
	t.warn(fmt.Sprintf("it does not start until the cluster serves %s of %s: install CRDs with this version", t.resource, read))
	return t.next.RoundTrip(request)
}
