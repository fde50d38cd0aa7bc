package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/spokedns/spokedns/e2e/stack"
)

// solution is spokedns or its peer.
type solution struct {
	name string
	// start starts the processes that publish the names of a cluster, with one view at each name server.
	start func(ctx context.Context, c *shapedCluster, nameServers []string) ([]*stack.Part, error)
	// plans returns the commands that together show what would change.
	plans func(ctx context.Context, c *shapedCluster, nameServers []string) ([]*exec.Cmd, error)
}

// peerFlags are the settings with which external-dns is fastest. The batch is the largest that fits into a DNS message.
func peerFlags() []string {
	return []string{"--txt-cache-interval=1h", "--rfc2136-batch-change-size=400"}
}

// shapeFlags returns the flags for the owner and the sources of a shape.
func shapeFlags(s shape) []string {
	flags := []string{"--policy=sync", "--txt-owner-id=e2e", "--txt-prefix=_owner-%{record_type}."}
	for _, source := range s.sources() {
		flags = append(flags, "--source="+source)
	}
	return flags
}

// peerProvider returns the flags for a name server. They have no domain filter, which would make external-dns slower.
func peerProvider(nameServer string, zones ...string) []string {
	flags := stack.RFC2136Provider(&stack.Server{Addr: nameServer, Key: benchKey()}, zones...)
	return slices.DeleteFunc(flags, func(flag string) bool { return strings.HasPrefix(flag, "--domain-filter=") })
}

func (c *shapedCluster) providerFlags(nameServer string) []string {
	return peerProvider(nameServer, c.zones(c.names)...)
}

// peer returns external-dns alone, with one instance for each view.
func (b *bench) peer() solution {
	start := func(ctx context.Context, c *shapedCluster, nameServers []string) ([]*stack.Part, error) {
		parts := make([]*stack.Part, len(nameServers))
		var g errgroup.Group
		for i, server := range nameServers {
			config := stack.ExternalDNSConfig{
				Name: b.partName("external-dns-peer"), Kubeconfig: c.externalDNSKubeconfig, Sources: c.sources(),
				Provider: c.providerFlags(server), ExtraArgs: peerFlags(),
			}
			g.Go(func() error {
				dns, err := b.startExternalDNS(ctx, config)
				if err == nil {
					parts[i] = dns.Part
				}
				return err
			})
		}
		return parts, g.Wait()
	}
	plans := func(ctx context.Context, c *shapedCluster, nameServers []string) (all []*exec.Cmd, _ error) {
		program, err := stack.Tool("external-dns-" + fullBuild)
		for _, server := range nameServers {
			once := []string{"--once", "--dry-run", "--metrics-address=127.0.0.1:0", "--kubeconfig=" + c.externalDNSKubeconfig}
			all = append(all, exec.CommandContext(ctx, program, slices.Concat(once, c.providerFlags(server), shapeFlags(c.shape))...))
		}
		return all, err
	}
	return solution{"external-dns", start, plans}
}

// ours returns the pod of the chart.
func (b *bench) ours() solution {
	start := func(ctx context.Context, c *shapedCluster, nameServers []string) ([]*stack.Part, error) {
		p, err := b.startPodOfChart(ctx, c.cluster, c.webhook, c.config(c.names, nameServers), c.sources())
		if err != nil {
			return nil, err
		}
		return []*stack.Part{p.dns.Part, p.webhook.Part}, nil
	}
	plans := func(ctx context.Context, c *shapedCluster, nameServers []string) ([]*exec.Cmd, error) {
		plan, err := b.planCommand(ctx, c, nameServers, "--kubeconfig="+c.externalDNSKubeconfig)
		return []*exec.Cmd{plan}, err
	}
	return solution{"spokedns", start, plans}
}

func (b *bench) planCommand(ctx context.Context, c *shapedCluster, nameServers []string, flags ...string) (*exec.Cmd, error) {
	file := filepath.Join(b.stack.Dir, b.partName("views")+".yaml")
	args := slices.Concat([]string{"plan", "--timeout=10m", "--config=" + file}, flags, []string{"--"}, shapeFlags(c.shape))
	return exec.CommandContext(ctx, c.webhook, args...), os.WriteFile(file, []byte(c.config(c.names, nameServers)), 0o600)
}

// planOfFiles plans the manifests of a cluster for empty zones.
func (b *bench) planOfFiles(ctx context.Context, c *shapedCluster) (cost, error) {
	var manifests []string
	for _, o := range c.all {
		manifests = append(manifests, o.manifest())
	}
	file := filepath.Join(b.stack.Dir, b.partName("manifests")+".yaml")
	var nameServers []string // they get no requests
	for view := range c.views {
		nameServers = append(nameServers, fmt.Sprint("127.0.0.1:", view+1))
	}
	plan, err := b.planCommand(ctx, c, nameServers, "--empty-zones", "--file="+file)
	if err := cmp.Or(err, os.WriteFile(file, []byte(strings.Join(manifests, "\n---\n")), 0o600)); err != nil {
		return cost{}, err
	}
	return runTogether([]*exec.Cmd{plan}, changesFound)
}

// cost is the time of some commands, and the sum of their peak memory in MB.
type cost struct {
	time   time.Duration
	memory float64
}

// runTogether runs commands at the same time. Each must exit with one of these statuses.
func runTogether(commands []*exec.Cmd, statuses ...int) (c cost, err error) {
	var g errgroup.Group
	c.time, err = elapsed(func() error {
		for _, cmd := range commands {
			g.Go(func() error {
				_, err := runProgram(cmd, statuses...)
				return err
			})
		}
		return g.Wait()
	})
	if err != nil {
		return c, fmt.Errorf("plan: %w", err)
	}
	for _, cmd := range commands {
		c.memory += float64(cmd.ProcessState.SysUsage().(*syscall.Rusage).Maxrss) * 1024 / 1e6
	}
	return c, nil
}
