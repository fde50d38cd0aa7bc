package stack

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"os/exec"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// ExternalDNSConfig describes how one external-dns runs.
type ExternalDNSConfig struct {
	Name       string        // of the process and its log; default "external-dns-<Owner>"
	Version    string        // "v0.24" (the default), "v0.20", or a variant of v0.24 from e2e/scripts/build-tools: "small" or "full"
	Cluster    *APIServer    // the cluster whose objects it reads, with the permissions from its documentation
	Kubeconfig string        // instead of Cluster; empty for sources that need no cluster
	WebhookURL string        // where our webhook serves the protocol
	Provider   []string      // flags that name another provider than the webhook
	Sources    []string      // default ingress and service
	Namespace  string        // the only namespace it watches; empty for all
	Owner      string        // --txt-owner-id; default "e2e"
	Registry   string        // default "txt"
	TXTPrefix  string        // of ownership records; default "_owner-%{record_type}.", which suits every name, the zone's own included
	NoPrefix   bool          // ownership records have external-dns's default names
	Wildcard   string        // replaces * in the names of ownership records; default "any"
	Policy     string        // default "sync"
	Interval   time.Duration // between two synchronizations; default 900 ms, which results in one a second
	ExtraArgs  []string
}

func (c *ExternalDNSConfig) owner() string { return cmp.Or(c.Owner, "e2e") }

// flags returns the flags that external-dns would also have in a pod.
func (c *ExternalDNSConfig) flags() []string {
	args := slices.Clone(c.Provider)
	if args == nil {
		args = []string{"--provider=webhook", "--webhook-provider-url=" + c.WebhookURL}
	}
	args = append(args,
		"--registry="+cmp.Or(c.Registry, "txt"),
		"--txt-owner-id="+c.owner(),
		"--policy="+cmp.Or(c.Policy, "sync"),
		"--interval="+cmp.Or(c.Interval, 900*time.Millisecond).String(),
	)
	if c.Version == "v0.20" {
		args = append(args, "--annotation-prefix=external-dns.alpha.kubernetes.io/")
	} else {
		args = append(args, "--annotation-prefix=external-dns.kubernetes.io/", "--enable-legacy-annotation-prefix")
	}
	if !c.NoPrefix {
		args = append(args,
			"--txt-prefix="+cmp.Or(c.TXTPrefix, "_owner-%{record_type}."),
			"--txt-wildcard-replacement="+cmp.Or(c.Wildcard, "any"),
		)
	}
	if c.Namespace != "" {
		args = append(args, "--namespace="+c.Namespace)
	}

	sources := c.Sources
	if len(sources) == 0 {
		sources = []string{"ingress", "service"}
	}
	for _, source := range sources {
		args = append(args, "--source="+source)
	}
	return append(args, c.ExtraArgs...)
}

// DescribePod creates the object of the pod in which the chart would run an external-dns and a webhook, which both run as local processes.
// It returns the webhook's settings with a free port, and with the name of that pod.
func (a *APIServer) DescribePod(ctx context.Context, w WebhookConfig, dns ExternalDNSConfig) (_ WebhookConfig, err error) {
	if w.APIPort == 0 {
		if w.APIPort, err = FreePort(); err != nil {
			return w, err
		}
	}
	dns.WebhookURL = fmt.Sprintf("http://127.0.0.1:%d/labels", w.APIPort)
	release := "v0.24.0"
	if dns.Version == "v0.20" {
		release = "v0.20.0"
	}
	env, err := a.CreatePod(ctx, corev1.Container{Name: "external-dns", Image: "external-dns:" + release, Args: dns.flags()})
	w.Env = append(slices.Clip(w.Env), env...)
	return w, err
}

// CreatePod creates a pod that never runs, and returns the variables with which a program finds it.
func (a *APIServer) CreatePod(ctx context.Context, containers ...corev1.Container) (env []string, err error) {
	const namespace = metav1.NamespaceDefault
	if err := a.ApplyYAML(ctx, "{apiVersion: v1, kind: ServiceAccount, metadata: {name: default, namespace: default}}"); err != nil {
		return nil, err
	}
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{GenerateName: "dns-"}, Spec: corev1.PodSpec{Containers: containers}}
	if pod, err = a.Clientset.CoreV1().Pods(namespace).Create(ctx, pod, metav1.CreateOptions{}); err != nil {
		return nil, err
	}
	return []string{"POD_NAMESPACE=" + namespace, "POD_NAME=" + pod.Name, "POD_UID=" + string(pod.UID)}, nil
}

// ExternalDNS is a running external-dns.
type ExternalDNS struct {
	*Part
	URL string // of /metrics and /healthz
}

// ExternalDNS starts the real external-dns with the webhook provider. It uses a short interval instead of --events, which has a fixed delay
// of five seconds. It returns when external-dns serves its metrics, which can be before the first synchronization.
func (s *Stack) ExternalDNS(ctx context.Context, c ExternalDNSConfig) (*ExternalDNS, error) {
	program, err := Tool("external-dns-" + cmp.Or(c.Version, "v0.24"))
	if err != nil {
		return nil, err
	}
	port, err := FreePort()
	if err != nil {
		return nil, err
	}
	if c.Cluster != nil {
		if c.Kubeconfig, err = c.Cluster.ExternalDNSIdentity(ctx); err != nil {
			return nil, err
		}
	}

	address := fmt.Sprintf("127.0.0.1:%d", port)
	args := append(c.flags(), "--metrics-address="+address)
	if c.Kubeconfig != "" {
		args = append(args, "--kubeconfig="+c.Kubeconfig)
	}
	e := &ExternalDNS{URL: "http://" + address}
	ready := AnswersOK(http.DefaultClient, "http://"+address+"/healthz")
	cmd := exec.Command(program, args...)
	e.Part, err = s.Start(ctx, cmp.Or(c.Name, "external-dns-"+c.owner()), ready, cmd)
	if err != nil {
		return nil, err
	}
	return e, nil
}

// Loops contains external-dns's synchronization counters.
type Loops struct {
	Begun   float64 // synchronizations that requested the webhook's records
	Idle    float64 // synchronizations that planned no change
	Applies float64 // requests to apply changes
	Errors  float64 // requests of any kind the webhook answered with an error
}

// Loops reads the counters.
func (e *ExternalDNS) Loops(ctx context.Context) (Loops, error) {
	m, err := Scrape(ctx, e.URL+"/metrics")
	if err != nil {
		return Loops{}, err
	}
	const prefix = "external_dns_webhook_provider_"
	return Loops{
		Begun:   m.Sum(prefix + "records_requests_total"),
		Idle:    m.Sum("external_dns_controller_no_op_runs_total"),
		Applies: m.Sum(prefix + "applychanges_requests_total"),
		Errors: m.Sum(prefix+"records_errors_total") + m.Sum(prefix+"applychanges_errors_total") +
			m.Sum(prefix+"adjustendpoints_errors_total"),
	}, nil
}
