package stack

import (
	"context"
	"fmt"
	"path/filepath"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/discovery/cached/memory"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/restmapper"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"github.com/spokedns/spokedns/internal/pki"
	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

// unthrottled is the QPS that turns off client-side throttling.
const unthrottled = -1

// Identity creates a user with exactly these cluster-wide permissions, and returns the path of its kubeconfig file. A second call with
// the same name replaces the permissions.
func (a *APIServer) Identity(ctx context.Context, name string, rules []rbacv1.PolicyRule) (string, error) {
	role := &rbacv1.ClusterRole{
		TypeMeta:   metav1.TypeMeta{APIVersion: rbacv1.SchemeGroupVersion.String(), Kind: "ClusterRole"},
		ObjectMeta: metav1.ObjectMeta{Name: name},
		Rules:      rules,
	}
	binding := &rbacv1.ClusterRoleBinding{
		TypeMeta:   metav1.TypeMeta{APIVersion: rbacv1.SchemeGroupVersion.String(), Kind: "ClusterRoleBinding"},
		ObjectMeta: metav1.ObjectMeta{Name: name},
		Subjects:   []rbacv1.Subject{{Kind: rbacv1.UserKind, APIGroup: rbacv1.GroupName, Name: name}},
		RoleRef:    rbacv1.RoleRef{Kind: "ClusterRole", APIGroup: rbacv1.GroupName, Name: name},
	}
	if err := a.Apply(ctx, role, binding); err != nil {
		return "", fmt.Errorf("identity %s: %w", name, err)
	}
	return a.userKubeconfig(name, name)
}

// userKubeconfig issues a certificate for the user, writes it to <name>.kubeconfig, and returns that file's path.
func (a *APIServer) userKubeconfig(name, user string) (string, error) {
	cfg, err := a.clientConfig(a.Config.Host, pki.Subject{Name: user})
	if err != nil {
		return "", err
	}
	return a.writeKubeconfig(name, cfg)
}

// ConfigFor reads a kubeconfig file, and turns off client-side throttling.
func ConfigFor(kubeconfig string) (*rest.Config, error) {
	cfg, err := clientcmd.BuildConfigFromFlags("", kubeconfig)
	if err != nil {
		return nil, err
	}
	cfg.QPS = unthrottled
	return cfg, nil
}

// initAdminClients prepares the administrator's credentials and clients for the server at that URL.
func (a *APIServer) initAdminClients(url string) error {
	cfg, err := a.clientConfig(url, pki.Subject{Name: "admin", Groups: []string{"system:masters"}})
	if err != nil {
		return err
	}
	a.Config = cfg
	if a.Kubeconfig, err = a.writeKubeconfig("admin", cfg); err != nil {
		return err
	}
	if a.Dynamic, err = dynamic.NewForConfig(cfg); err != nil {
		return err
	}
	if a.Clientset, err = kubernetes.NewForConfig(cfg); err != nil {
		return err
	}
	a.mapper = restmapper.NewDeferredDiscoveryRESTMapper(memory.NewMemCacheClient(a.Clientset.Discovery()))
	return nil
}

func (a *APIServer) clientConfig(url string, subject pki.Subject) (*rest.Config, error) {
	pair, err := a.ca.Issue(subject)
	if err != nil {
		return nil, err
	}
	return &rest.Config{
		Host:            url,
		TLSClientConfig: rest.TLSClientConfig{CAData: a.ca.PEM, CertData: pair.Cert, KeyData: pair.Key},
		QPS:             unthrottled,
		WarningHandler:  rest.NoWarnings{}, // tests use deprecated APIs on purpose
	}, nil
}

func (a *APIServer) writeKubeconfig(name string, cfg *rest.Config) (string, error) {
	path := filepath.Join(a.dir, name+".kubeconfig")
	return path, WriteKubeconfig(path, "stack", clientcmdapi.Cluster{Server: cfg.Host, CertificateAuthorityData: cfg.CAData},
		clientcmdapi.AuthInfo{ClientCertificateData: cfg.CertData, ClientKeyData: cfg.KeyData})
}

// WriteKubeconfig writes the kubeconfig file of one user of one cluster, with a context of that name.
func WriteKubeconfig(path, name string, cluster clientcmdapi.Cluster, user clientcmdapi.AuthInfo) error {
	return clientcmd.WriteToFile(clientcmdapi.Config{
		Clusters:       map[string]*clientcmdapi.Cluster{name: &cluster},
		AuthInfos:      map[string]*clientcmdapi.AuthInfo{name: &user},
		Contexts:       map[string]*clientcmdapi.Context{name: {Cluster: name, AuthInfo: name}},
		CurrentContext: name,
	}, path)
}

// ExternalDNSIdentity creates the user of external-dns, with the permissions from its documentation,
// and returns the path of its kubeconfig file.
func (a *APIServer) ExternalDNSIdentity(ctx context.Context) (string, error) {
	read := []string{"get", "list", "watch"}
	return a.Identity(ctx, "external-dns", []rbacv1.PolicyRule{
		{APIGroups: []string{""}, Resources: []string{"services", "pods", "nodes", "namespaces"}, Verbs: read},
		{APIGroups: []string{"discovery.k8s.io"}, Resources: []string{"endpointslices"}, Verbs: read},
		{APIGroups: []string{"networking.k8s.io"}, Resources: []string{"ingresses"}, Verbs: read},
		{APIGroups: []string{"gateway.networking.k8s.io"}, Resources: []string{"*"}, Verbs: read},
		{APIGroups: []string{"externaldns.k8s.io"}, Resources: []string{"dnsendpoints"}, Verbs: read},
		{APIGroups: []string{"externaldns.k8s.io"}, Resources: []string{"dnsendpoints/status"}, Verbs: []string{"*"}},
		ReadTraefik(),
	})
}

// ReadTraefik returns the permission to read Traefik's routers.
func ReadTraefik() rbacv1.PolicyRule {
	return rbacv1.PolicyRule{
		APIGroups: []string{"traefik.io"}, Resources: []string{"ingressroutes", "ingressroutetcps", "ingressrouteudps"},
		Verbs: []string{"get", "list", "watch"},
	}
}

// ReadZones returns the permission that a webhook with zonesFrom needs.
func ReadZones() rbacv1.PolicyRule {
	return rbacv1.PolicyRule{APIGroups: []string{"dns.spokedns.io"}, Resources: []string{"dnszones"}, Verbs: []string{"get", "list", "watch"}}
}

// UseLeases returns the permission that a webhook needs for server.lease or server.stateLease.
func UseLeases() rbacv1.PolicyRule {
	return rbacv1.PolicyRule{
		APIGroups: []string{"coordination.k8s.io"}, Resources: []string{"leases"}, Verbs: []string{"get", "create", "update"},
	}
}

// ReadWANAddress returns the permission that a webhook with a wanIP target needs.
func ReadWANAddress() rbacv1.PolicyRule {
	return rbacv1.PolicyRule{
		APIGroups: []string{""}, Resources: []string{"configmaps"}, ResourceNames: []string{wanip.DefaultName},
		Verbs: []string{"get", "list", "watch"},
	}
}

// WebhookIdentity creates the user of our webhook, which may read the objects that can request a name, and has the
// given permissions in addition. It returns the path of its kubeconfig file.
func (a *APIServer) WebhookIdentity(ctx context.Context, extra ...rbacv1.PolicyRule) (string, error) {
	read := []string{"get", "list", "watch"}
	return a.Identity(ctx, "spokedns-webhook", append([]rbacv1.PolicyRule{
		{APIGroups: []string{""}, Resources: []string{"services", "namespaces"}, Verbs: read},
		{APIGroups: []string{""}, Resources: []string{"events"}, Verbs: []string{"create"}},
		{APIGroups: []string{""}, Resources: []string{"pods"}, Verbs: []string{"get"}},
		{APIGroups: []string{"networking.k8s.io"}, Resources: []string{"ingresses", "ingressclasses"}, Verbs: read},
		{APIGroups: []string{"gateway.networking.k8s.io"}, Verbs: read, Resources: []string{
			"gateways", "listenersets", "httproutes", "grpcroutes", "tlsroutes", "tcproutes", "udproutes",
		}},
		{APIGroups: []string{"externaldns.k8s.io"}, Resources: []string{"dnsendpoints"}, Verbs: read},
	}, extra...))
}
