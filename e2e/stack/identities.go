package stack

import (
	"context"

	rbacv1 "k8s.io/api/rbac/v1"

	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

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
		{APIGroups: []string{"networking.k8s.io"}, Resources: []string{"ingresses", "ingressclasses"}, Verbs: read},
		{APIGroups: []string{"gateway.networking.k8s.io"}, Verbs: read, Resources: []string{
			"gateways", "listenersets", "httproutes", "grpcroutes", "tlsroutes", "tcproutes", "udproutes",
		}},
		{APIGroups: []string{"externaldns.k8s.io"}, Resources: []string{"dnsendpoints"}, Verbs: read},
	}, extra...))
}
