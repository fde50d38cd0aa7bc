package externaldns

import (
	"cmp"
	"io"
	"net/http"

	openshift "github.com/openshift/client-go/route/clientset/versioned"
	istio "istio.io/client-go/pkg/clientset/versioned"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/external-dns/source"
	gateway "sigs.k8s.io/gateway-api/pkg/client/clientset/versioned"
)

// Clients returns the clients with which external-dns's sources read a cluster. Writes, such as to the status of a DNSEndpoint, succeed
// without reaching the API server.
func Clients(cluster *rest.Config) source.ClientGenerator {
	readOnly := rest.CopyConfig(cluster)
	readOnly.Wrap(func(next http.RoundTripper) http.RoundTripper { return readOnlyTransport{next} })
	return clients{readOnly}
}

// readOnlyTransport returns the body of a write as its response.
type readOnlyTransport struct{ next http.RoundTripper }

// RoundTrip implements http.RoundTripper.
func (r readOnlyTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	if request.Method == http.MethodGet {
		return r.next.RoundTrip(request)
	}
	return &http.Response{
		StatusCode:    http.StatusOK,
		Header:        http.Header{"Content-Type": request.Header["Content-Type"]},
		Body:          cmp.Or[io.ReadCloser](request.Body, http.NoBody),
		ContentLength: -1, // unknown
		Request:       request,
	}, nil
}

type clients struct{ cluster *rest.Config }

func (c clients) RESTConfig() (*rest.Config, error) { return c.cluster, nil }

func (c clients) KubeClient() (kubernetes.Interface, error) {
	client, err := kubernetes.NewForConfig(c.cluster)
	return struct {
		kubernetes.Interface
		listing
	}{Interface: client}, err
}

// listing makes the informers of a client begin with a list instead of a stream of events, each of which client-go would parse five times.
type listing struct{}

func (listing) IsWatchListSemanticsUnSupported() bool { return true }

func (c clients) GatewayClient() (gateway.Interface, error) {
	client, err := gateway.NewForConfig(c.cluster)
	return struct {
		gateway.Interface
		listing
	}{Interface: client}, err
}

func (c clients) IstioClient() (istio.Interface, error) { return source.NewIstioClient(c.cluster) }

func (c clients) DynamicKubernetesClient() (dynamic.Interface, error) {
	return dynamic.NewForConfig(c.cluster)
}

func (c clients) OpenShiftClient() (openshift.Interface, error) {
	return openshift.NewForConfig(c.cluster)
}
