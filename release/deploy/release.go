package main

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/spokedns/spokedns/internal/plaintext"
)

// release is a Helm release of the chart spokedns.
type release struct {
	cluster
	name, chart string
	values      userValues
	skipsCRDs   bool // the user may not create them, and the release works without them
}

// render builds the chart's dependencies, and returns the objects of the release.
func (r release) render(ctx context.Context) (manifests, error) {
	if _, err := output(r.helm(ctx, "dependency", "build", "--skip-refresh", r.chart)); err != nil {
		return "", err
	}
	text, err := output(r.helm(ctx, r.values.after("template", r.name, r.chart, "--include-crds")...))
	return manifests(text), err
}

// install installs or upgrades the release, and also its CRDs, which Helm never upgrades. The user's values override the defaults.
func (r release) install(ctx context.Context, crds, defaults string) error {
	r.skipsCRDs = areOptional(crds) && quiet(r.kubectl(ctx, "auth", "can-i", "patch", "customresourcedefinitions")).Run() != nil
	if crds != "" && !r.skipsCRDs {
		apply := r.kubectl(ctx, "apply", "--server-side", "--force-conflicts", "--filename=-")
		apply.Stdin = strings.NewReader(crds)
		if err := show(apply); err != nil {
			return err
		}
	}
	p, err := r.plan(ctx, defaults)
	if err != nil {
		return err
	}
	r.retryBlockedPods(ctx, p)

	ctx, cancel := context.WithCancel(ctx)
	var watchers sync.WaitGroup
	var obstacle error
	watchers.Go(func() { r.showWarnings(ctx) })
	watchers.Go(func() {
		obstacle = awaitObstacle(ctx, func() map[string]string { return r.obstacles(ctx, p) })
		cancel()
	})
	err = r.upgrade(ctx, defaults)
	cancel()
	watchers.Wait()
	if err != nil {
		return cmp.Or(obstacle, err)
	}
	return nil
}

// plan renders the release again, because the tags are only known after the build.
func (r release) plan(ctx context.Context, defaults string) (plan, error) {
	template := r.helm(ctx, r.values.after("template", r.name, r.chart, "--values=-")...)
	template.Stdin = strings.NewReader(defaults)
	text, err := output(template)
	if err != nil {
		return plan{}, err
	}
	objects, err := manifests(text).contents()
	return plan{pods: objects.pods, inputs: objects.inputsOfUser(r.values), registry: r.values.registry, namespace: r.namespace}, err
}

// upgrade runs Helm, which waits for the pods.
func (r release) upgrade(ctx context.Context, defaults string) error {
	fmt.Println("Helm waits up to five minutes for the pods, and Helm 3 also for load balancers. After Ctrl-C, you can deploy again.")
	// A running pod would get new values and Secrets up to two minutes later, and doctor would check the old ones.
	newPod := "--set-string=webhook.podAnnotations.deployed-at=" + time.Now().UTC().Format(time.RFC3339)
	args := r.values.after("upgrade", "--install", r.name, r.chart, "--create-namespace", "--wait", newPod, "--values=-")
	upgrade := r.helm(ctx, append(args, "--skip-crds="+strconv.FormatBool(r.skipsCRDs))...)
	upgrade.Stdin = strings.NewReader(defaults)
	upgrade.Stdout, upgrade.Stderr = os.Stdout, nil
	messages, err := upgrade.StderrPipe()
	if err != nil {
		return err
	}
	if err := upgrade.Start(); err != nil {
		return err
	}
	return errors.Join(copyUnquoted(os.Stderr, messages), failure(upgrade, upgrade.Wait()))
}

// copyUnquoted copies Helm's messages. Helm 4 logs the whole output of the chart's check as one quoted string.
func copyUnquoted(to io.Writer, from io.Reader) error {
	lines := bufio.NewScanner(from)
	lines.Buffer(nil, math.MaxInt)
	for lines.Scan() {
		unquoted, _ := strconv.Unquote(strings.TrimPrefix(lines.Text(), "level=INFO msg=")) // it is empty for other lines
		for line := range strings.SplitSeq(cmp.Or(unquoted, lines.Text()), "\n") {
			fmt.Fprintln(to, plaintext.Line(line))
		}
	}
	return lines.Err()
}
