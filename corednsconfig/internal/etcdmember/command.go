// Package etcdmember starts a member of the central etcd, so that it joins its cluster again after it has lost its data.
//
// etcd cannot do that itself. A member that has forgotten its votes must be removed from the cluster, added with a new ID, and started
// with other flags than the members of a new cluster. etcd's image has no shell, so the chart copies this program into the pod.
package etcdmember

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"syscall"
	"time"

	"github.com/spokedns/spokedns/internal/process"
	"github.com/spokedns/spokedns/internal/sleep"
)

const (
	requestTimeout = 10 * time.Second
	retryDelay     = time.Second
)

// Command is the command central-member.
type Command struct {
	RootCertFile string   `env:"-" required:"" placeholder:"FILE" help:"Client certificate of etcd's user root."`
	RootKeyFile  string   `env:"-" required:"" placeholder:"FILE" help:"Key of that certificate."`
	Etcd         []string `arg:"" sep:"none" help:"After --, the path of etcd and its flags, each as --flag=value."`
}

// Run replaces this process with etcd. A member with data needs no other member to start.
func (c Command) Run(ctx context.Context, s process.Streams) error {
	flags, err := c.prepare(ctx, s.Log)
	if err != nil {
		return fmt.Errorf("central-member: %w", err)
	}
	err = syscall.Exec(c.Etcd[0], slices.Concat(c.Etcd, flags), os.Environ())
	return fmt.Errorf("central-member: start %s: %w", c.Etcd[0], err)
}

// prepare waits until the member can start, and returns the flags that it needs in addition.
func (c Command) prepare(ctx context.Context, log *slog.Logger) ([]string, error) {
	m, err := parseMember(c.Etcd[1:])
	if err != nil {
		return nil, err
	}
	logFile, err := m.logFile()
	if err != nil {
		return nil, err
	}
	if logFile != "" {
		if !c.isExcluded(ctx, m, logFile) {
			return nil, nil
		}
		if err := m.setDataAside(); err != nil {
			return nil, err
		}
		log.WarnContext(ctx, "the cluster has removed this member's ID, so the member joins without its data", "keptWithSuffix", asideSuffix)
	}
	for {
		flags, err := c.tryWithoutData(ctx, log, m)
		if err == nil {
			return flags, nil
		}
		log.WarnContext(ctx, "this member has no data, and cannot join yet", "error", err)
		if err := sleep.For(ctx, retryDelay); err != nil {
			return nil, err
		}
	}
}

func (c Command) tryWithoutData(ctx context.Context, log *slog.Logger, m member) ([]string, error) {
	reports, err := m.askPeers(ctx)
	if err != nil {
		return nil, err
	}
	endpoints, err := clusterToRejoin(m.peerURL, reports)
	if err != nil {
		return nil, err
	}
	if len(endpoints) == 0 {
		log.InfoContext(ctx, "starting as a member of a new cluster")
		return nil, nil
	}
	return c.rejoin(ctx, log, m, endpoints)
}
