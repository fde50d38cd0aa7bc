// Package quickcheck finds out with very few requests whether a cluster has changed since a full check. It needs no permission to watch,
// and no cache of objects.
package quickcheck

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
)

// Period is the number of quick checks after which a fact is tested again.
type Period int

// The periods. With one quick check a minute, a joined cluster gets fewer than three requests a minute, including its full checks.
const (
	Always Period = 1
	Often  Period = 3
	Rarely Period = 10
)

// Absent is the version of an object or API that does not exist.
const Absent = "absent"

// Facts are the observations on which the result of a full check depends.
type Facts struct {
	timeout time.Duration
	all     []fact
	checks  int          // so far
	client  *http.Client // of the last request; client-go only reuses a connection while something refers to it
}

type fact struct {
	period Period
	holds  func(context.Context, *rest.Config) bool
}

// New returns empty Facts. The timeout is for each request.
func New(timeout time.Duration) *Facts { return &Facts{timeout: timeout} }

// Add adds a fact that a function tests.
func (f *Facts) Add(period Period, holds func(context.Context, *rest.Config) bool) {
	f.all = append(f.all, fact{period, holds})
}

// AddVersion adds that the object at a path of the cluster's API server has a resource version, or is Absent.
func (f *Facts) AddVersion(period Period, path, version string) {
	f.Add(period, func(ctx context.Context, cluster *rest.Config) bool { return f.hasVersion(ctx, cluster, path, version) })
}

// Hold makes one quick check, and reports whether the facts that were due still hold. After an error, or for nil, it returns false: the
// caller's own check then finds the reason.
func (f *Facts) Hold(ctx context.Context, cluster *rest.Config) bool {
	if f == nil {
		return false
	}
	f.checks++
	for _, one := range f.all {
		if isDue := f.checks%int(one.period) == 0; !isDue {
			continue
		}
		ctx, cancel := context.WithTimeout(ctx, f.timeout)
		holds := one.holds(ctx, cluster)
		cancel()
		if !holds {
			return false
		}
	}
	return true
}

func (f *Facts) hasVersion(ctx context.Context, cluster *rest.Config, path, version string) bool {
	response, err := f.getMetadata(ctx, cluster, path)
	if err != nil {
		return false
	}
	defer response.Body.Close()
	const maxObjectBytes = 4 << 20
	body, err := io.ReadAll(io.LimitReader(response.Body, maxObjectBytes))
	if err != nil || response.StatusCode != http.StatusOK {
		return response.StatusCode == http.StatusNotFound && version == Absent
	}
	var object metav1.PartialObjectMetadata
	return json.Unmarshal(body, &object) == nil && object.ResourceVersion == version
}

func (f *Facts) getMetadata(ctx context.Context, cluster *rest.Config, path string) (*http.Response, error) {
	// Quick checks keep their connection open. That of HTTP/2 is shared with Helm, and would keep buffers of the size of a release.
	cluster = rest.CopyConfig(cluster)
	cluster.NextProtos = []string{"http/1.1"}
	client, err := rest.HTTPClientFor(cluster)
	if err != nil {
		return nil, err
	}
	server, _, err := rest.DefaultServerUrlFor(cluster)
	if err != nil {
		return nil, err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, server.JoinPath(path).String(), nil)
	if err != nil {
		return nil, err
	}
	request.Header.Set("Accept", "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1, application/json")
	f.client = client
	return client.Do(request)
}
