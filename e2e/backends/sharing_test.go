package backends_test

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/release/dist"
)

const sharedHost = "www." + cloudZone

// A name fails over to the standby and returns, on each backend that can share names, also beside the last release.
func TestSharedNameFailsOverAndReturns(t *testing.T) {
	t.Parallel()
	const ofPrimary, ofStandby, ofNewLoadBalancer = "203.0.113.1", "203.0.113.2", "203.0.113.3"
	current := stack.WebhookProgram(t)
	last, err := dist.LastWebhook(t.Context(), stack.Root(), t.TempDir())
	check(t, err)
	api := newSharingAPI(t)

	for releases, c := range map[string]struct{ primary, standby string }{
		"same-release": {current, current}, "older-standby": {current, last}, "older-primary": {last, current},
	} {
		var backends sync.WaitGroup // they mostly wait, so all run at once
		for kind, open := range sharingServices() {
			failOver := func(t *testing.T) {
				service := open(t)
				primary := api.startCluster(t, service, releases+"-"+kind+"-1", c.primary, 10, ofPrimary)
				service.awaitAnswer(t, ofPrimary)
				api.startCluster(t, service, releases+"-"+kind+"-2", c.standby, 20, ofStandby)

				if c.primary == last { // each release fails over if the whole cluster stops
					primary.kill()
				}
				primary.setAddress("")
				service.awaitAnswer(t, ofStandby)

				primary.setAddress(ofNewLoadBalancer)
				if c.primary == last {
					primary.start()
				}
				service.awaitAnswer(t, ofNewLoadBalancer)
			}
			backends.Go(func() { t.Run(releases+"/"+kind, failOver) })
		}
		backends.Wait()
	}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// sharingService is a DNS service with the zone cloudZone.
type sharingService struct {
	section string
	env     []string
	answer  func(ctx context.Context) ([]string, error) // the addresses of sharedHost
}

func sharingServices() map[string]func(*testing.T) sharingService {
	ofServer := func(section, address string) sharingService {
		query := func(ctx context.Context) ([]string, error) { return stack.Query(ctx, address, sharedHost, "A") }
		return sharingService{section: section, answer: query}
	}
	ofCloud := func(c *cloud) sharingService {
		return sharingService{c.section, c.env, func(context.Context) (addresses []string, _ error) {
			for _, r := range c.records() {
				if r.Name == sharedHost && r.Type == "A" {
					addresses = append(addresses, r.Values...)
				}
			}
			return addresses, nil
		}}
	}
	return map[string]func(*testing.T) sharingService{
		"azuredns": func(t *testing.T) sharingService { return ofCloud(publicAzure(t)) },
		"clouddns": func(t *testing.T) sharingService { return ofCloud(google(t)) },
		"route53":  func(t *testing.T) sharingService { return ofCloud(aws(t)) },
		"rfc2136": func(t *testing.T) sharingService {
			named, err := stack.ForTest(t).Named(t.Context(), stack.NamedConfig{Zones: []string{cloudZone}})
			check(t, err)
			return ofServer(stack.RFC2136Backend(named.Key, named.Addr), named.Addr)
		},
		"etcd": func(t *testing.T) sharingService {
			own := stack.ForTest(t)
			etcd, err := own.Etcd(t.Context(), stack.EtcdConfig{})
			check(t, err)
			coreDNS, err := own.CoreDNS(t.Context(), stack.CoreDNSConfig{Zones: []string{cloudZone}, Etcd: etcd})
			check(t, err)
			return ofServer(stack.EtcdBackend(etcd), coreDNS.Addr)
		},
	}
}

func (s sharingService) awaitAnswer(t *testing.T, want string) {
	t.Helper()
	check(t, stack.Eventually(t.Context(), stack.Patience, func(ctx context.Context) error {
		got, err := s.answer(ctx)
		if err == nil && strings.Join(got, " ") != want {
			err = fmt.Errorf("the answer is %q, want %s", got, want)
		}
		return err
	}))
}

// sharingAPI is an API server in which each namespace stands for a cluster.
type sharingAPI struct {
	*stack.APIServer
	ofWebhook, ofExternalDNS string // kubeconfig files
}

func newSharingAPI(t *testing.T) (api sharingAPI) {
	t.Helper()
	var err error
	api.APIServer, err = stack.ForTest(t).APIServer(t.Context(), stack.APIServerConfig{})
	check(t, err)
	api.ofWebhook, err = api.WebhookIdentity(t.Context())
	check(t, err)
	api.ofExternalDNS, err = api.ExternalDNSIdentity(t.Context())
	check(t, err)
	return api
}

// sharingCluster is a webhook and an external-dns with an Ingress for sharedHost.
type sharingCluster struct {
	*testing.T
	api    sharingAPI
	name   string // its namespace and owner ID
	config stack.WebhookConfig
	kill   func()
}

func (api sharingAPI) startCluster(t *testing.T, s sharingService, name, program string, priority int, address string) *sharingCluster {
	t.Helper()
	check(t, api.ApplyYAML(t.Context(), fmt.Sprintf(`apiVersion: v1
kind: Namespace
metadata: {name: %[1]s}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: www, namespace: %[1]s}
spec: {rules: [{host: %[2]s}]}`, name, sharedHost)))
	config := fmt.Sprintf(`views:
- name: public
  zones: [%s]
  backend:
%s
  rules: [{action: keep, ttl: 1s, share: {mode: first, priority: %d}}]
rails: {leaveOutAfter: 1m}
externalDNS: {txtOwnerID: %[4]s, namespace: %[4]s, txtPrefix: '_owner-%%{record_type}.', txtWildcardReplacement: any}
`, cloudZone, indented(s.section), priority, name)
	internet, err := stack.NewDivert(t.TempDir(), nil)
	check(t, err)
	t.Cleanup(internet.Close)

	c := &sharingCluster{T: t, api: api, name: name, config: stack.WebhookConfig{
		Program: program, ConfigYAML: config, Kubeconfig: api.ofWebhook, Env: append(internet.Env(), s.env...),
	}}
	c.setAddress(address)
	c.start()
	return c
}

// start returns when external-dns has nothing more to write.
func (c *sharingCluster) start() {
	c.Helper()
	own := stack.ForTest(c.T)
	webhook, err := own.Webhook(c.Context(), c.config)
	check(c.T, err)
	dns, err := own.ExternalDNS(c.Context(), stack.ExternalDNSConfig{
		Kubeconfig: c.api.ofExternalDNS, WebhookURL: webhook.Labelled, Sources: []string{"ingress"}, Namespace: c.name, Owner: c.name,
	})
	check(c.T, err)
	c.kill = func() {
		dns.Kill()
		webhook.Kill()
	}
	check(c.T, (&cloudSite{T: c.T, webhook: webhook, dns: dns}).awaitIdle(1))
}

// setAddress sets the status of the Ingress. With "", it has no load balancer.
func (c *sharingCluster) setAddress(address string) {
	c.Helper()
	if address != "" {
		address = fmt.Sprintf(`{"ip": %q}`, address)
	}
	patch := fmt.Appendf(nil, `{"status": {"loadBalancer": {"ingress": [%s]}}}`, address)
	ingresses := c.api.Clientset.NetworkingV1().Ingresses(c.name)
	_, err := ingresses.Patch(c.Context(), "www", types.MergePatchType, patch, metav1.PatchOptions{}, "status")
	check(c.T, err)
}
