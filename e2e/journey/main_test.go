package journey_test

import (
	"context"
	"flag"
	"fmt"
	"os"
	"sync"
	"testing"
	"time"

	rbacv1 "k8s.io/api/rbac/v1"

	"github.com/spokedns/spokedns/e2e/stack"
)

// environment contains an API server with CRDs, BIND, etcd, CoreDNS and the webhook binary. All tests share them, because they are slow to
// start and build. Each test gets its own zones.
type environment struct {
	*stack.Stack
	api      *stack.APIServer
	bind     *stack.Named
	etcd     *stack.Etcd
	coreDNS  *stack.CoreDNS
	program  string                                // path of the webhook binary
	zones    chan string                           // the zones that no test has taken
	identity struct{ webhook, externalDNS string } // paths of kubeconfigs
}

// zoneCount is the size of the zone pool. It must exceed what all tests need together.
const zoneCount = 190

// sharedEnv is started by the first test that needs it, and stopped by TestMain.
var sharedEnv struct {
	sync.Once
	*environment
	err error
}

func TestMain(m *testing.M) {
	flag.Parse()
	if f := flag.Lookup("test.parallel"); f.Value.String() == f.DefValue {
		_ = flag.Set("test.parallel", "6") // tests wait for other programs most of the time
	}
	code := m.Run() // becomes the exit status when TestMain returns
	if sharedEnv.environment != nil {
		sharedEnv.Close()
		if code != 0 {
			const lastLines = 15
			sharedEnv.PrintLogs(os.Stderr, lastLines)
		}
		_ = os.RemoveAll(sharedEnv.Dir)
	}
}

// shared returns the shared environment, and starts it on the first call.
func shared(t *testing.T) *environment {
	t.Helper()
	sharedEnv.Do(func() { sharedEnv.environment, sharedEnv.err = startEnvironment() })
	if sharedEnv.err != nil {
		t.Fatalf("start the shared parts: %v", sharedEnv.err)
	}
	return sharedEnv.environment
}

func startEnvironment() (*environment, error) {
	dir, err := os.MkdirTemp("", "spokedns-e2e-")
	if err != nil {
		return nil, err
	}
	env := &environment{Stack: stack.New(dir), zones: make(chan string, zoneCount)}
	var zones []string
	for i := range zoneCount {
		zone := fmt.Sprintf("z%02d.example.org", i)
		zones = append(zones, zone)
		env.zones <- zone
	}
	// The servers outlive the test that starts them, so they cannot use its context.
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
	defer cancel()
	if err := env.start(ctx, zones); err != nil {
		env.Close()
		_ = os.RemoveAll(dir)
		return nil, err
	}
	return env, nil
}

func (env *environment) start(ctx context.Context, zones []string) (err error) {
	if env.program, err = stack.Program(ctx, "webhook"); err != nil {
		return err
	}
	if env.bind, err = env.Named(ctx, stack.NamedConfig{Zones: zones}); err != nil {
		return err
	}
	if env.etcd, err = env.Etcd(ctx, stack.EtcdConfig{}); err != nil {
		return err
	}
	if env.coreDNS, err = env.CoreDNS(ctx, stack.CoreDNSConfig{Zones: zones, Etcd: env.etcd}); err != nil {
		return err
	}
	return env.startCluster(ctx)
}

func (env *environment) startCluster(ctx context.Context) (err error) {
	if env.api, err = env.APIServer(ctx, stack.APIServerConfig{}); err != nil {
		return err
	}
	gatewayAPI, err := stack.GatewayAPICRDs("standard")
	if err != nil {
		return err
	}
	dnsEndpoint, err := stack.DNSEndpointCRD()
	if err != nil {
		return err
	}
	if err := env.api.ApplyCRDs(ctx, gatewayAPI, dnsEndpoint); err != nil {
		return err
	}

	readEndpointSlices := rbacv1.PolicyRule{
		APIGroups: []string{"discovery.k8s.io"}, Resources: []string{"endpointslices"}, Verbs: []string{"get", "list", "watch"},
	}
	if env.identity.webhook, err = env.api.WebhookIdentity(ctx, readEndpointSlices, stack.UseLeases()); err != nil {
		return err
	}
	env.identity.externalDNS, err = env.api.ExternalDNSIdentity(ctx)
	return err
}

func (env *environment) takeZone(t *testing.T) string {
	t.Helper()
	select {
	case zone := <-env.zones:
		return zone
	default:
		t.Fatal("all zones are taken: raise zoneCount")
		return ""
	}
}
