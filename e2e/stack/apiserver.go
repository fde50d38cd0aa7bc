package stack

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"

	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/restmapper"

	"github.com/spokedns/spokedns/internal/pki"
)

// APIServerConfig describes an API server. The zero value is valid.
type APIServerConfig struct {
	Name  string   // distinguishes several in one stack; default "kube-apiserver"
	Flags []string // further flags of kube-apiserver
	CRDs  []string // files and directories with CRDs to install, see ApplyCRDs
}

// APIServer is a real kube-apiserver with RBAC and its own etcd. No controllers run, so tests must write the status of objects themselves.
type APIServer struct {
	*Part
	Config     *rest.Config // of an administrator, without client-side throttling
	Kubeconfig string       // path of a kubeconfig file for the same administrator
	Dynamic    dynamic.Interface
	Clientset  kubernetes.Interface

	dir    string
	ca     *pki.Authority
	mapper *restmapper.DeferredDiscoveryRESTMapper
}

// APIServer starts etcd and kube-apiserver and waits until it is ready to serve. The environment variable KUBE_APISERVER selects another
// tool than "kube-apiserver".
func (s *Stack) APIServer(ctx context.Context, cfg APIServerConfig) (*APIServer, error) {
	cfg.Name = cmp.Or(cfg.Name, "kube-apiserver")
	a := &APIServer{dir: filepath.Join(s.Dir, cfg.Name)}
	if err := os.MkdirAll(a.dir, 0o700); err != nil {
		return nil, err
	}
	program, err := Tool(cmp.Or(os.Getenv("KUBE_APISERVER"), "kube-apiserver"))
	if err != nil {
		return nil, err
	}
	storage, err := s.Etcd(ctx, EtcdConfig{Name: cfg.Name + "-etcd", NoSync: true}) // nothing outlives the stack
	if err != nil {
		return nil, err
	}

	if a.ca, err = pki.New("spokedns test authority", pki.PerTest); err != nil {
		return nil, err
	}
	credentials, err := a.writeServerCredentials()
	if err != nil {
		return nil, err
	}
	port, err := FreePort()
	if err != nil {
		return nil, err
	}
	if err := a.initAdminClients("https://" + net.JoinHostPort("127.0.0.1", strconv.Itoa(port))); err != nil {
		return nil, err
	}

	flags := slices.Concat(credentials, []string{
		"--etcd-servers=" + storage.Endpoint,
		"--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", "--secure-port=" + strconv.Itoa(port),
		"--endpoint-reconciler-type=none", // an Endpoints object may not hold a loopback address
		"--authorization-mode=RBAC",
		"--service-cluster-ip-range=10.96.0.0/16",
		"--allow-privileged=true",
	}, cfg.Flags)
	cmd := exec.Command(program, flags...)
	cmd.Dir = a.dir
	cmd.Env = append(os.Environ(), RareGC)
	a.Part, err = s.Start(ctx, cfg.Name, a.ready(), cmd)
	if err == nil && len(cfg.CRDs) > 0 {
		err = a.ApplyCRDs(ctx, cfg.CRDs...)
	}
	return a, err
}

// Restart starts the API server again, at the same address and with its existing data. The server must have exited.
func (a *APIServer) Restart(ctx context.Context, s *Stack) error {
	cmd := exec.Command(a.cmd.Path, a.cmd.Args[1:]...)
	cmd.Dir = a.dir
	cmd.Env = append(os.Environ(), RareGC)
	part, err := s.Start(ctx, a.Name, a.ready(), cmd)
	if err == nil {
		a.Part = part
	}
	return err
}

// writeServerCredentials creates the server's certificate and the key that signs service account tokens,
// and returns the flags naming them.
func (a *APIServer) writeServerCredentials() ([]string, error) {
	serving, err := a.ca.Issue(pki.Subject{Name: "kube-apiserver", Hosts: []string{"127.0.0.1", "localhost"}})
	if err != nil {
		return nil, err
	}
	private, public, err := pki.Keys()
	if err != nil {
		return nil, err
	}
	files := map[string][]byte{
		"ca.crt": a.ca.PEM, "tls.crt": serving.Cert, "tls.key": serving.Key,
		"sa.key": private, "sa.pub": public,
	}
	path := func(name string) string { return filepath.Join(a.dir, name) }
	return []string{
		"--client-ca-file=" + path("ca.crt"),
		"--tls-cert-file=" + path("tls.crt"), "--tls-private-key-file=" + path("tls.key"),
		"--service-account-issuer=https://kubernetes.default.svc",
		"--service-account-signing-key-file=" + path("sa.key"), "--service-account-key-file=" + path("sa.pub"),
	}, writeFiles(a.dir, files)
}

// ready requests /readyz, which also waits for the bootstrap roles of RBAC.
func (a *APIServer) ready() func(context.Context) error {
	client, err := rest.HTTPClientFor(a.Config)
	if err != nil {
		return func(context.Context) error { return err }
	}
	return AnswersOK(client, a.Config.Host+"/readyz")
}

// AnswersOK is a readiness check: a GET of the URL answers 200.
func AnswersOK(client *http.Client, url string) func(context.Context) error {
	return func(ctx context.Context) error {
		_, err := Get(ctx, client, url)
		return err
	}
}

// Get returns the response body of a GET request. A status other than 200 is an error, which includes the body.
func Get(ctx context.Context, client *http.Client, url string) (string, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return "", err
	}
	resp, err := client.Do(req)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err == nil && resp.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s: %s", url, resp.Status, body)
	}
	return string(body), err
}
