package main

import (
	"context"
	_ "embed"
	"fmt"
	"strings"
	"time"

	rbacv1 "k8s.io/api/rbac/v1"

	"github.com/spokedns/spokedns/e2e/stack"
)

//go:embed zones-samples.yaml
var zonesSamples string

// recoveryTimeout is how long anything here may take on a busy machine.
const recoveryTimeout = 2 * time.Minute

// zonesNamespace is the namespace of the zonecontroller.
const zonesNamespace = "default"

// zonesScene is two BIND servers that start without a zone, and a cluster whose objects specify their zones.
type zonesScene struct {
	*spoke
	controller *stack.ZoneController
	binds      []*stack.BIND
}

// zonesAsObjects is the scene of zones and records as objects.
func zonesAsObjects(dir string) (string, scene) {
	return "zones and records as objects, beside external-dns", &zonesScene{spoke: newSpoke(dir)}
}

func (z *zonesScene) start(ctx context.Context, out *screen) error {
	err := out.steps(ctx, []step{
		{"build the zonecontroller and the webhook from this checkout", z.build},
		{"kube-apiserver with RBAC", z.startCluster},
		{"two BIND servers without any zone", z.startServers},
		{"spokedns zonecontroller: may read these Secrets, and no other", z.startController},
		{"spokedns webhook: publishes into the zones of DNSZone objects", z.startWebhook},
		{"external-dns v0.24", z.externalDNS(stack.ExternalDNSConfig{Sources: []string{"ingress"}})},
	})
	if err == nil {
		z.watch(ctx, z.controller.Part)
	}
	return err
}

func (z *zonesScene) startCluster(ctx context.Context) (err error) {
	z.api, err = z.APIServer(ctx, stack.APIServerConfig{CRDs: []string{stack.ZoneControllerCRDs()}})
	return err
}

// startServers starts the servers and creates their DNSServers.
func (z *zonesScene) startServers(ctx context.Context) error {
	for _, name := range []string{"bind-one", "bind-two"} {
		b, err := z.BIND(ctx, stack.BINDConfig{Name: name})
		if err != nil {
			return err
		}
		z.binds = append(z.binds, b)
		err = z.api.ApplyPrimary(ctx, stack.Primary{
			Name: name, Namespace: zonesNamespace, Label: "dns: main",
			Key: b.Key, Address: b.Addr, Control: b.Control,
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (z *zonesScene) startController(ctx context.Context) (err error) {
	z.controller, err = z.ZoneController(ctx, stack.ZoneControllerConfig{Cluster: z.api, Namespace: zonesNamespace})
	return err
}

func (z *zonesScene) startWebhook(ctx context.Context) (err error) {
	backend := stack.RFC2136Backend(z.binds[0].Key, z.binds[0].Addr, z.binds[1].Addr)
	config := fmt.Sprintf(`
views:
  - name: public
    zonesFrom: {selector: {matchLabels: {publish: "yes"}}}
    ttl: 1m
    backend:
      %s
    addresses: public
    rules:
      - {match: {ingressClasses: [public]}, action: rewrite, target: hub}
      - {match: {gateways: [network/external]}, action: rewrite, target: hub}
      - {action: drop}
targets:
  hub: {static: [203.0.113.10]}
externalDNS: {txtOwnerID: demo, txtPrefix: "_owner-%%{record_type}.", txtWildcardReplacement: any}
`, backend)
	z.webhook, err = z.Webhook(ctx, stack.WebhookConfig{
		Cluster: z.api, ConfigYAML: config, Permissions: []rbacv1.PolicyRule{stack.ReadZones()},
	})
	return err
}

// desiredRecord is a record and the object that specifies it.
type desiredRecord struct{ name, typ, want, requestedBy string }

func (z *zonesScene) desiredRecords() []desiredRecord {
	return []desiredRecord{
		{"example.org", "NS", "ns1.example.org", "DNSZone example-org"},
		{"ns1.example.org", "A", "203.0.113.53", "DNSZone example-org"},
		{"www.example.org", "A", "203.0.113.80", "DNSRecord www"},
		{"example.org", "MX", "10 mail.example.net", "DNSRecord mail"},
		{"shop.example.org", "A", "203.0.113.10", "Ingress shop, by external-dns"},
	}
}

// play creates the zone, empties a server, and shows the answers of both servers.
func (z *zonesScene) play(ctx context.Context, out *screen) (bool, error) {
	var recoveryTime time.Duration
	err := out.steps(ctx, []step{
		{"a DNSZone, two DNSRecords and an Ingress", func(ctx context.Context) error { return z.api.ApplyYAML(ctx, zonesSamples) }},
		{"both servers answer for all of them", z.await},
		{"the second server is killed, and its data is deleted", func(context.Context) error { return killAndErase(z.binds[1]) }},
		{"it is started again, and its zone is restored", func(ctx context.Context) error {
			if err := z.binds[1].Restart(ctx); err != nil {
				return err
			}
			began := time.Now()
			err := z.await(ctx)
			recoveryTime = time.Since(began)
			return err
		}},
	})
	if err != nil {
		return false, fmt.Errorf("%w\n%s", err, z.controller.LogTail(10))
	}
	return z.show(ctx, out, recoveryTime)
}

// show queries both servers, prints their answers, and reports whether all are correct.
func (z *zonesScene) show(ctx context.Context, out *screen, recoveryTime time.Duration) (bool, error) {
	var cells [][]cell
	answers := grader{out: out}
	for _, record := range z.desiredRecords() {
		row := []cell{{text: record.name}, {text: record.typ}, {text: record.requestedBy, paint: out.dim}}
		for _, b := range z.binds {
			var got []string
			// A restored zone is first served from a copy, and then as a primary zone. In between there is no answer.
			err := stack.Eventually(ctx, recoveryTimeout, func(ctx context.Context) (err error) {
				got, err = b.Query(ctx, record.name, record.typ)
				return err
			})
			if err != nil {
				return false, err
			}
			row = append(row, answers.grade([]string{strings.Join(got, ", ")}, record.want))
		}
		cells = append(cells, row)
	}

	out.table([]string{"NAME", "TYPE", "REQUESTED BY", "FIRST SERVER", "SECOND SERVER, EMPTIED AND RESTORED"}, cells)
	summary := fmt.Sprintf("All answers are correct. The emptied server had all records again %.1f s after its restart.",
		recoveryTime.Seconds())
	return out.verdict(answers.allCorrect(), summary), nil
}

// await waits until both servers answer with all desired records.
func (z *zonesScene) await(ctx context.Context) error {
	for _, b := range z.binds {
		for _, record := range z.desiredRecords() {
			if err := stack.EventuallyAnswers(ctx, b.Addr, record.name, record.typ, record.want); err != nil {
				return err
			}
		}
	}
	return nil
}

// killAndErase simulates the loss of a server's disk.
func killAndErase(b *stack.BIND) error {
	b.Kill()
	_, err := b.Erase()
	return err
}

// printNextSteps prints commands to try.
func (z *zonesScene) printNextSteps(out *screen) {
	_, port, _ := strings.Cut(z.binds[0].Addr, ":")
	out.printf("  Everything runs until Ctrl-C:\n\n")
	out.printf("    %s\n", out.bold(fmt.Sprintf("kubectl --kubeconfig=%s get dnsservers,dnszones,dnsrecords", z.api.Kubeconfig)))
	out.printf("    %s\n\n", out.bold(fmt.Sprintf("dig @127.0.0.1 -p %s +short www.example.org", port)))
	out.printf("  %s\n", out.dim(fmt.Sprintf("Metrics of the zonecontroller: %s/metrics. Logs and settings: %s", z.controller.URL, z.Dir)))
}
