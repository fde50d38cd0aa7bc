package edgetest

import (
	"context"
	"fmt"
	"os"
	"regexp"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/e2e/stack"
)

// Policy has the rules and targets of the webhook, as decoded from YAML.
type Policy struct {
	Public   Rules
	Publish  []any  // of the public view; default: all names
	CustomIP string // of the public view
	Internal Rules  // default: KeepAll
	Targets  map[string]any
	// OwnZones is the directory of a third view with the internal rules, which the chart calls the backend coredns. Default: no such view.
	OwnZones string
}

// KeepAll returns the rules with which all names have the addresses of their objects.
func KeepAll() Rules { return Rules{map[string]any{"action": "keep"}} }

// Publish starts the webhook and external-dns. The name of a deleted object is deleted without a delay.
func (s *Site) Publish(p Policy) {
	s.Helper()
	if p.Internal == nil {
		p.Internal = KeepAll()
	}
	public := s.view("public", stack.RFC2136Backend(s.PublicDNS.Key, s.PublicDNS.Addr), p.Public)
	if p.Publish != nil {
		public["publish"], public["customIP"] = p.Publish, p.CustomIP
	}
	views := []any{public, s.view("internal", stack.RFC2136Backend(s.InternalDNS.Key, s.InternalDNS.Addr), p.Internal)}
	if p.OwnZones != "" {
		views = append(views, s.view("own", fmt.Sprintf("file: {directory: %q, localServer: ns.*}", p.OwnZones), p.Internal))
	}
	config, err := yaml.Marshal(map[string]any{"views": views, "targets": p.Targets})
	s.Must(err)
	const settings = `
externalDNS: {txtOwnerID: e2e, txtPrefix: '_owner-%{record_type}.', txtWildcardReplacement: any}
externalDNSFilters: {sources: [ingress, service, gateway-httproute, traefik-proxy]}
rails: {deleteAfter: 0s}
`
	s.webhook, err = s.Stack.Webhook(s.Context(), stack.WebhookConfig{
		ConfigYAML: string(config) + settings, Env: []string{"POD_NAMESPACE=dns", "STATE_LEASE=webhook"},
		Cluster: s.API, Permissions: []rbacv1.PolicyRule{stack.ReadTraefik(), stack.UseLeases()},
	})
	s.Must(err)
	s.externalDNS, err = s.Stack.ExternalDNS(s.Context(), stack.ExternalDNSConfig{
		Cluster: s.API, WebhookURL: s.webhook.Labelled, Sources: []string{"ingress", "service", "gateway-httproute", "traefik-proxy"},
	})
	s.Must(err)
}

func (s *Site) view(name, backendYAML string, rules Rules) map[string]any {
	s.Helper()
	var backend any
	s.Must(yaml.Unmarshal([]byte(backendYAML), &backend))
	return map[string]any{"name": name, "zones": []string{Zone}, "backend": backend, "rules": rules}
}

// Settle waits until external-dns has planned no change in three further synchronizations. A name that is missing then stays missing.
func (s *Site) Settle() {
	s.Helper()
	const synchronizations = 3
	base, err := s.externalDNS.Loops(s.Context())
	s.Must(err)
	s.Eventually(func(ctx context.Context) error {
		now, err := s.externalDNS.Loops(ctx)
		if err != nil {
			return err
		}
		if now.Applies != base.Applies || now.Errors != base.Errors {
			base = now
		}
		if now.Idle < base.Idle+synchronizations {
			return fmt.Errorf("external-dns is still busy: %+v", now)
		}
		return nil
	})
}

// CheckQuiet fails the test if the webhook has logged a warning, or has created one as an Event.
func (s *Site) CheckQuiet() {
	s.Helper()
	log, err := os.ReadFile(s.webhook.Log)
	s.Must(err)
	for _, line := range regexp.MustCompile(`(?m)^.*level(=|":")(WARN|ERROR).*$`).FindAll(log, -1) {
		s.Errorf("a correct setup must be quiet, but the webhook has logged %s", line)
	}
	events, err := s.API.Clientset.CoreV1().Events("shop").List(s.Context(), metav1.ListOptions{FieldSelector: "type=Warning"})
	s.Must(err)
	for _, event := range events.Items {
		s.Errorf("a correct setup must be quiet, but %s has the Event %s: %s", event.InvolvedObject.Name, event.Reason, event.Message)
	}
}
