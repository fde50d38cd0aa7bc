// Package ipcontroller_test runs replicas of the compiled ipcontroller against a real API server and local address providers, with the
// documented permissions, and injects faults. The tests check what a user sees: the ConfigMap, Events, /raw and the metrics.
package ipcontroller_test

import (
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"k8s.io/client-go/kubernetes"

	"github.com/spokedns/spokedns/e2e/stack"
)

// environment contains the API server and the binary. All tests share them, because they are slow to start and build.
type environment struct {
	*stack.Stack
	cluster
	program string
}

// cluster is an API server with an audit log.
type cluster struct {
	api    *stack.APIServer
	client kubernetes.Interface // of an administrator
	audit  string               // path of its audit log
}

// sharedEnv is started by the first test that needs it, and stopped by TestMain.
var sharedEnv struct {
	sync.Once
	*environment
	err error
}

func TestMain(m *testing.M) {
	flag.Parse()
	if f := flag.Lookup("test.parallel"); f.Value.String() == f.DefValue {
		_ = flag.Set("test.parallel", "20") // the tests mostly wait for timers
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
	dir, err := os.MkdirTemp("", "spokedns-site-")
	if err != nil {
		return nil, err
	}
	env := &environment{Stack: stack.New(dir)}
	// The servers outlive the test that starts them, so they cannot use its context.
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
	defer cancel()
	env.program, err = stack.Program(ctx, "ipcontroller")
	if err == nil {
		env.cluster, err = startCluster(ctx, env.Stack)
	}
	if err != nil {
		env.Close()
		_ = os.RemoveAll(dir)
		return nil, err
	}
	return env, nil
}

// startCluster starts an API server.
func startCluster(ctx context.Context, s *stack.Stack) (c cluster, err error) {
	policy := filepath.Join(s.Dir, "audit-policy.yaml")
	c.audit = filepath.Join(s.Dir, "audit.log")
	const all = "apiVersion: audit.k8s.io/v1\nkind: Policy\nomitStages: [RequestReceived]\nrules: [{level: Metadata}]\n"
	if err := os.WriteFile(policy, []byte(all), 0o600); err != nil {
		return c, err
	}
	c.api, err = s.APIServer(ctx, stack.APIServerConfig{Flags: []string{"--audit-policy-file=" + policy, "--audit-log-path=" + c.audit}})
	if err != nil {
		return c, fmt.Errorf("API server: %w", err)
	}
	c.client, err = kubernetes.NewForConfig(c.api.Config)
	return c, err
}
