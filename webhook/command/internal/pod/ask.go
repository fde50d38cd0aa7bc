package pod

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/webhook/command/internal/pages"
	"github.com/spokedns/spokedns/webhook/server/commandline"
)

// Query is a command that only reads the pages of a webhook.
type Query struct {
	Args []string                            // for spokedns in the pod, which can be of any release
	Run  func(*pages.Client) ([]byte, error) // returns what spokedns prints with Args
	Wait time.Duration                       // how long Args let it wait
}

// CommandError is the message with which spokedns has exited in the pod.
type CommandError string

func (e CommandError) Error() string { return string(e) }

// Ask returns the output of a query, which can come with an error. Locate must have been called.
func (c *Connection) Ask(ctx context.Context, q Query) ([]byte, error) {
	switch {
	case !c.inCluster:
		return c.askDirectly(q)
	case c.Service != "":
		return c.askThroughProxy(q, cmp.Or(c.Namespace, "default"), proxyTarget{kind: "service", name: c.Service, port: c.Port})
	}

	p, err := c.find(ctx) // again for each query, because a pod can be replaced while a command waits
	if err != nil && c.Pod == "" {
		return nil, err
	}
	if err != nil { // a named pod can be reached without the permission to list pods
		p = &Pod{Namespace: cmp.Or(c.Namespace, "default"), Name: c.Pod, cluster: c.Kubernetes}
	}
	return c.askPod(ctx, p, q)
}

// askPod runs a query in the pod, like every other command. The API server's proxy is only for users who cannot do that.
func (c *Connection) askPod(ctx context.Context, p *Pod, q Query) ([]byte, error) {
	execErr := c.execErr
	if execErr == nil {
		out, err := p.ask(ctx, q, c.Port)
		hasRun := err == nil || errors.Is(err, errKilled) || errors.As(err, new(CommandError))
		if hasRun {
			return out, err
		}
		execErr = err
	}

	out, err := c.askPodThroughProxy(ctx, p, q)
	c.execErr = nil
	switch {
	case errors.Is(err, errNoProxyTarget):
		return nil, errors.Join(execErr, err)
	case errors.As(err, new(*pages.UnreachableError)):
		return nil, errors.Join(errors.New(execErr.Error()), err) // callers must only find the status of the last attempt
	}
	c.execErr = execErr
	return out, err
}

// ask runs a query in the pod, and returns its output. port is that of the pages, unless the pod's environment has their address.
func (p *Pod) ask(ctx context.Context, q Query, port int) ([]byte, error) {
	const maxRunTime = 2 * time.Minute // kubectl does not notice that the pod's node has failed
	ctx, cancel := context.WithTimeout(ctx, max(q.Wait, 0)+maxRunTime)
	defer cancel()
	args := q.Args
	loopback := fmt.Sprintf("http://127.0.0.1:%d/", port)
	if p.pagesListen == "" {
		args = append(slices.Clip(args), "--url="+loopback)
	}
	var stdout, stderr bytes.Buffer
	err := p.Exec(ctx, args, nil, &stdout, &stderr)
	message := strings.Replace(strings.TrimSpace(stderr.String()), "spokedns: ", "", 1)
	switch {
	case err == nil:
		return stdout.Bytes(), nil
	case !errors.As(err, new(commandline.ExitStatus)):
		return nil, err
	case strings.Contains(message, `Get "`+loopback): // the pages may only listen on the pod's own address
		cause, _, _ := strings.Cut(message, "; check --url")
		return nil, fmt.Errorf("the webhook does not respond in pod %s/%s: %s", p.Namespace, p.Name, cause)
	}
	return stdout.Bytes(), CommandError(cmp.Or(message, err.Error()))
}

// askDirectly runs a query with the pages at --url, or on this computer.
func (c *Connection) askDirectly(q Query) ([]byte, error) {
	given := cmp.Or(c.URL, "http://"+cmp.Or(c.Listen, localAddress))
	base, err := url.Parse(given)
	if err != nil || base.Host == "" || !slices.Contains([]string{"http", "https"}, base.Scheme) {
		return nil, fmt.Errorf("--url: %q: must be an address like http://127.0.0.1:8080", given)
	}
	out, err := q.Run(&pages.Client{HTTP: &http.Client{}, Base: base})
	if errors.As(err, new(*pages.UnreachableError)) {
		return nil, fmt.Errorf("%w; check --url, and that the webhook runs", err)
	}
	return out, err
}
