package gitops_test

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/spokedns/spokedns/e2e/release"
	"github.com/spokedns/spokedns/e2e/stack"
)

const (
	// patience is generous, for busy machines.
	patience = 8 * time.Minute
	// failingAfter is the timeout of a release that cannot succeed.
	failingAfter = time.Minute
)

// journey is one example, which one tool manages in the namespace of the same name.
type journey struct {
	*testing.T
	*release.Environment
	api     client.Client
	example string
	tool    tool
	values  []string // what this environment requires, as for --set-json
}

// Each tool has a cluster. The landscape mostly waits, so the other examples run beside it. All releases see all objects, so each has a
// zone of its own.
func TestToolsManageEachUse(t *testing.T) {
	for name, newTool := range tools() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			environment, api := startCluster(t)
			run := func(example string, use func(*journey)) {
				t.Run(example, func(t *testing.T) {
					j := &journey{T: t, Environment: environment, api: api, example: example}
					defer j.describeFailure()
					j.must(j.Namespace(t.Context(), example))
					j.tool = newTool(j)
					use(j)
				})
			}
			var others sync.WaitGroup
			others.Go(func() {
				run("zones-as-objects", (*journey).zonesAsObjects)
				run("own-names", (*journey).ownNames)
				run("spoke", (*journey).spoke)
				run("dynamic-dns", (*journey).dynamicDNS)
			})
			run("landscape-center", (*journey).landscape)
			others.Wait()
		})
	}
}

func startCluster(t *testing.T) (*release.Environment, client.Client) {
	j := &journey{T: t, Environment: release.New(t.TempDir())}
	t.Cleanup(j.Close)
	j.must(j.Build(t.Context()))
	j.must(j.StartCluster(t.Context()))
	api, err := client.New(j.Cluster.Config, client.Options{Log: log.Log.WithSink(log.NullLogSink{})})
	j.must(err)
	var cloud sync.WaitGroup
	cloud.Go(func() { assignAddresses(t.Context(), api) })
	t.Cleanup(cloud.Wait)
	return j.Environment, api
}

// assignAddresses gives each load balancer an address until ctx ends, as a cloud does. After an error, it tries again.
func assignAddresses(ctx context.Context, api client.Client) {
	for ctx.Err() == nil {
		var services corev1.ServiceList
		_ = api.List(ctx, &services)
		for _, s := range services.Items {
			if s.Spec.Type == corev1.ServiceTypeLoadBalancer && len(s.Status.LoadBalancer.Ingress) == 0 {
				s.Status.LoadBalancer.Ingress = []corev1.LoadBalancerIngress{{IP: s.Spec.LoadBalancerIP}}
				if s.Spec.LoadBalancerIP == "" {
					s.Status.LoadBalancer.Ingress[0].IP = fmt.Sprintf("198.51.100.%d", s.Spec.Ports[0].NodePort%250+1)
				}
				_ = api.Status().Update(ctx, &s)
			}
		}
		time.Sleep(time.Second)
	}
}

func (j *journey) exampleFile() string {
	return filepath.Join(j.Package.Dir, "examples", j.example+".yaml")
}

// apply expects that the tool succeeds with further values.
func (j *journey) apply(step string, set ...string) {
	j.Helper()
	began := time.Now()
	if err := j.tool.apply(j.Context(), patience, slices.Concat(j.values, set)); err != nil {
		j.Fatalf("%s: %v", step, err)
	}
	j.Logf("%s has succeeded after %s", step, time.Since(began).Round(time.Second))
}

// fail expects that the tool fails with further values, and that its error has a text.
func (j *journey) fail(step string, timeout time.Duration, text string, set ...string) {
	j.Helper()
	err := j.tool.apply(j.Context(), timeout, slices.Concat(j.values, set))
	if err == nil || !strings.Contains(err.Error(), text) {
		j.Fatalf("%s: got %v, want an error about %s", step, err, text)
	}
	j.Logf("%s has failed: %.300s", step, err)
}

// refuse is like fail, but the tool must not wait for its timeout.
func (j *journey) refuse(step, text string, set ...string) {
	j.Helper()
	err := j.tool.apply(j.Context(), 2*failingAfter, slices.Concat(j.values, set))
	if err == nil || !strings.Contains(err.Error(), text) || strings.Contains(err.Error(), context.DeadlineExceeded.Error()) {
		j.Fatalf("%s: got %v, want an error about %s before the timeout", step, err, text)
	}
	j.Logf("%s was refused: %.300s", step, err)
}

// remove expects that the release is removed completely.
func (j *journey) remove() {
	j.Helper()
	began := time.Now()
	j.must(j.tool.remove(j.Context()))
	j.awaitOutput("", "get", "deployments,statefulsets,services,serviceaccounts", "--selector=app.kubernetes.io/part-of=spokedns", "-o=name")
	j.Logf("the removal has ended after %s", time.Since(began).Round(time.Second))
}

func (j *journey) kubectl(args ...string) string {
	j.Helper()
	out, err := j.Kubectl(j.Context(), append(args, "--namespace", j.example)...)
	j.must(err)
	return out
}

func (j *journey) awaitOutput(want string, args ...string) {
	j.Helper()
	j.must(poll(j.Context(), func() error {
		out, err := j.Kubectl(j.Context(), append(args, "--namespace", j.example)...)
		if err == nil && strings.TrimSpace(out) != want {
			err = fmt.Errorf("kubectl %s: got %q, want %q", args, out, want)
		}
		return err
	}))
}

// addressesAt returns a function that queries the name server behind a Service.
func (j *journey) addressesAt(service string) func(name string) ([]string, error) {
	return func(name string) ([]string, error) {
		server, err := j.Addr(j.Context(), j.example, service)
		if err != nil {
			return nil, err
		}
		return stack.Query(j.Context(), server, name, "A")
	}
}

func (j *journey) awaitAddresses(lookUp func(name string) ([]string, error), name string, want ...string) {
	j.Helper()
	j.must(poll(j.Context(), func() error {
		got, err := lookUp(name)
		if err == nil && !slices.Equal(got, want) {
			err = fmt.Errorf("%s has the addresses %q, want %q", name, got, want)
		}
		return err
	}))
}

// ingress creates an Ingress with an address.
func (j *journey) ingress(host, address string) {
	j.Helper()
	j.kubectl("create", "ingress", host, "--rule="+host+"/*=web:80")
	j.must(j.Address(j.Context(), j.example, "ingress/"+host, address))
}

// poll repeats a check until it succeeds. It leaves the processors to the cluster.
func poll(ctx context.Context, check func() error) error {
	return stack.Eventually(ctx, patience, func(context.Context) error {
		err := check()
		if err != nil {
			time.Sleep(2 * time.Second)
		}
		return err
	})
}

func (j *journey) must(err error) {
	j.Helper()
	if err != nil {
		j.Fatal(err)
	}
}

func (j *journey) describeFailure() {
	if !j.Failed() {
		return
	}
	for _, command := range []string{
		"get pods,jobs", "get events --field-selector=type!=Normal", "get dnsforwardings --output=jsonpath={..status}",
		"logs --selector=app.kubernetes.io/instance=dns --all-containers --prefix --tail=15",
	} {
		j.Log(j.Kubectl(context.WithoutCancel(j.Context()), append(strings.Fields(command), "--namespace", j.example)...))
	}
}
