package joining

import (
	"bytes"
	"context"
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"github.com/spokedns/spokedns/e2e/stack"
)

// releaseNamespace is the namespace of external-dns. No request has this text for another reason.
const releaseNamespace = "publisher-xx"

// member is a cluster that can join.
type member struct {
	api        *stack.APIServer
	namespace  string // in which api has its external-dns
	kubeconfig []byte
}

// startMember starts a cluster with an API server of its own. Its kubeconfig is for a ServiceAccount without permissions.
func (c *center) startMember(name string) member {
	api, err := c.Stack.APIServer(c.Context(), stack.APIServerConfig{Name: name})
	c.Must(err)
	const account = "{apiVersion: v1, kind: ServiceAccount, metadata: {name: spokedns-corednsconfig, namespace: kube-system}}"
	c.Must(api.ApplyYAML(c.Context(), account))
	token, err := api.Clientset.CoreV1().ServiceAccounts("kube-system").CreateToken(
		c.Context(), "spokedns-corednsconfig", &authenticationv1.TokenRequest{}, metav1.CreateOptions{})
	c.Must(err)
	c.reportPodsAsReady(api)
	return member{api, releaseNamespace, c.kubeconfig(api.Config.Host, api.Config.CAData, token.Status.Token)}
}

// simulateMember returns a cluster that is a proxy of the center's API server, and has its own namespace there. Both names of the
// namespace have the same length, so they can also be exchanged in Protobuf.
func (c *center) simulateMember(number int) member {
	namespace := strings.Replace(releaseNamespace, "xx", fmt.Sprintf("%02d", number), 1)
	target, err := url.Parse(c.API.Config.Host)
	c.Must(err)
	config := rest.CopyConfig(c.API.Config)
	config.DisableCompression = true
	transport, err := rest.TransportFor(config)
	c.Must(err)
	server := httptest.NewTLSServer(&httputil.ReverseProxy{
		Transport: transport, ErrorLog: log.New(io.Discard, "", 0),
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(target)
			r.Out.URL.Path, r.Out.URL.RawPath = strings.ReplaceAll(r.In.URL.Path, releaseNamespace, namespace), ""
			r.Out.Header.Del("Accept-Encoding")
			r.Out.Header.Del("Authorization")
			if r.Out.Body != nil {
				r.Out.Body = replaced(r.Out.Body, releaseNamespace, namespace)
			}
		},
		ModifyResponse: func(r *http.Response) error {
			r.Body = replaced(r.Body, namespace, releaseNamespace)
			return nil
		},
	})
	c.Cleanup(server.Close)
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	return member{c.API, namespace, c.kubeconfig(server.URL, ca, "unused")}
}

func replaced(body io.ReadCloser, from, to string) io.ReadCloser {
	defer body.Close()
	content, _ := io.ReadAll(body) // the receiver rejects an incomplete one
	return io.NopCloser(bytes.NewReader(bytes.ReplaceAll(content, []byte(from), []byte(to))))
}

func (c *center) kubeconfig(server string, ca []byte, token string) []byte {
	text, err := clientcmd.Write(clientcmdapi.Config{
		Clusters:  map[string]*clientcmdapi.Cluster{"member": {Server: server, CertificateAuthorityData: ca}},
		AuthInfos: map[string]*clientcmdapi.AuthInfo{"member": {Token: token}},
		Contexts:  map[string]*clientcmdapi.Context{"member": {Cluster: "member", AuthInfo: "member"}}, CurrentContext: "member",
	})
	c.Must(err)
	return text
}

// reportPodsAsReady sets the status of all Deployments until the test ends.
func (c *center) reportPodsAsReady(api *stack.APIServer) {
	c.repeat(func(ctx context.Context) {
		list, err := api.Clientset.AppsV1().Deployments("").List(ctx, metav1.ListOptions{})
		if err != nil {
			return
		}
		for _, d := range list.Items {
			if d.Status.ObservedGeneration != d.Generation {
				d.Status = appsv1.DeploymentStatus{
					ObservedGeneration: d.Generation, Replicas: 1, UpdatedReplicas: 1, ReadyReplicas: 1, AvailableReplicas: 1,
				}
				_, _ = api.Clientset.AppsV1().Deployments(d.Namespace).UpdateStatus(ctx, &d, metav1.UpdateOptions{}) // it is repeated
			}
		}
	})
}

// repeat calls do until the test ends.
func (c *center) repeat(do func(context.Context)) {
	var running sync.WaitGroup
	c.Cleanup(running.Wait)
	running.Go(func() {
		for c.Context().Err() == nil {
			do(c.Context())
			time.Sleep(500 * time.Millisecond)
		}
	})
}

// addSecret creates or changes the Secret with a member's kubeconfig.
func (c *center) addSecret(name string, m member, labels map[string]string) {
	c.Must(c.API.Apply(c.Context(), &corev1.Secret{
		TypeMeta:   metav1.TypeMeta{APIVersion: "v1", Kind: "Secret"},
		ObjectMeta: metav1.ObjectMeta{Namespace: "dns", Name: name, Labels: labels},
		Data:       map[string][]byte{"kubeconfig": m.kubeconfig},
	}))
}

// credentialOf waits until a member has a credential.
func (c *center) credentialOf(m member) (credential map[string][]byte) {
	c.Helper()
	c.Eventually(func(ctx context.Context) error {
		secret, err := m.api.Clientset.CoreV1().Secrets(m.namespace).Get(ctx, "etcd-client", metav1.GetOptions{})
		if err == nil {
			credential = secret.Data
		}
		return err
	})
	return credential
}

// awaitSources waits until a member's external-dns has exactly these sources.
func (c *center) awaitSources(m member, want string) {
	c.Helper()
	c.Eventually(func(ctx context.Context) error {
		d, err := m.api.Clientset.AppsV1().Deployments(m.namespace).Get(ctx, "external-dns-webhook", metav1.GetOptions{})
		if err != nil {
			return err
		}
		var sources []string
		for _, arg := range d.Spec.Template.Spec.Containers[0].Args {
			if source, isSource := strings.CutPrefix(arg, "--source="); isSource {
				sources = append(sources, source)
			}
		}
		if got := strings.Join(sources, " "); got != want {
			return fmt.Errorf("the sources are %s, want %s", got, want)
		}
		return nil
	})
}
