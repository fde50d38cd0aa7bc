package stack_test

import (
	"context"
	"fmt"
	"net/netip"
	"os/exec"
	"testing"

	"k8s.io/client-go/kubernetes"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/e2e/stack"
)

// The replica runs on a real API server with the documented permissions, and must also follow a change of the address.
func TestIPControllerWritesTheSitesAddress(t *testing.T) {
	ctx := t.Context()
	s := stack.ForTest(t)
	first, second := netip.MustParseAddr("8.8.4.4"), netip.MustParseAddr("9.9.9.10")
	site, err := stack.NewSite(s.Dir, stack.SiteConfig{}, first)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(site.Close)

	program, err := stack.Program(ctx, "ipcontroller")
	if err != nil {
		t.Fatal(err)
	}
	api, err := s.APIServer(ctx, stack.APIServerConfig{})
	if err != nil {
		t.Fatal(err)
	}
	account, err := api.IPControllerAccount(ctx, "dns")
	if err != nil {
		t.Fatal(err)
	}
	p, err := s.IPController(ctx, stack.IPControllerConfig{
		Program: program, Kubeconfig: account, Namespace: "dns", Site: site,
		Args: []string{"--canary=1s", "--confirm=200ms", "--per-operator=100000"},
	})
	if err != nil {
		t.Fatal(err)
	}

	client, err := kubernetes.NewForConfig(api.Config)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []netip.Addr{first, second} {
		site.Set(want)
		err := stack.Eventually(ctx, stack.Patience, func(ctx context.Context) error {
			cm, err := client.CoreV1().ConfigMaps("dns").Get(ctx, "spokedns-wan-ip", metav1.GetOptions{})
			if err != nil {
				return err
			}
			raw, err := p.Raw(ctx)
			if err != nil {
				return err
			}
			written := cm.Data["current_ip"] == want.String()
			served := raw.IPv4.Usable && raw.IPv4.IP == want.String()
			if !written || !served {
				return fmt.Errorf("the ConfigMap has %q, /raw %+v, want %s", cm.Data["current_ip"], raw, want)
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}

	for k, n := range site.Asked() {
		if n == 0 {
			t.Errorf("provider %s was never queried", site.Operator(k))
		}
	}
}

func TestNetworkCanBeDisconnectedAndReconnected(t *testing.T) {
	ctx := t.Context()
	s := stack.ForTest(t)
	api, err := s.APIServer(ctx, stack.APIServerConfig{})
	if err != nil {
		t.Fatal(err)
	}
	account, err := api.IPControllerAccount(ctx, "dns")
	if err != nil {
		t.Fatal(err)
	}
	network, err := s.Network(ctx, api)
	if err != nil {
		t.Fatal(err)
	}
	kubeconfig, err := network.Kubeconfig(account)
	if err != nil {
		t.Fatal(err)
	}
	kubectl, err := stack.System("kubectl", "kubernetes-client")
	if err != nil {
		t.Fatal(err)
	}

	requestVersion := func() error {
		cmd := exec.Command(kubectl, "--kubeconfig="+kubeconfig, "--request-timeout=2s", "version")
		out, err := network.Command(cmd).CombinedOutput()
		if err != nil {
			err = fmt.Errorf("%w: %s", err, out)
		}
		return err
	}
	if err := requestVersion(); err != nil {
		t.Errorf("connected: %v", err)
	}

	if err := network.Cut(); err != nil {
		t.Fatal(err)
	}
	if requestVersion() == nil {
		t.Error("the API server is reachable although the link is down")
	}

	if err := network.Mend(); err != nil {
		t.Fatal(err)
	}
	if err := stack.Eventually(ctx, stack.Patience, func(context.Context) error { return requestVersion() }); err != nil {
		t.Error(err)
	}
}
