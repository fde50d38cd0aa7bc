package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"

	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/manager"

	"github.com/spokedns/spokedns/corednsconfig/controller"
	"github.com/spokedns/spokedns/corednsconfig/install"
	"github.com/spokedns/spokedns/corednsconfig/internal/join"
)

// leaveMode is the value of --central-mode with which no cluster joins.
const leaveMode = "Leave"

// addRegistry completes the options, and adds the registry of joined clusters to the manager, which runs it on the leader. It returns the
// registry once for joining and once for leaving, or nil for what the flags do not allow.
func (c *runCommand) addRegistry(m manager.Manager, opts join.Options) (install.Central, controller.Central, error) {
	if c.CentralConfig == "" {
		return nil, nil, nil
	}
	opts.Config, opts.CA, opts.Interval, opts.Call = c.CentralConfig, c.CentralCA, c.Discover, c.Call
	opts.ConfigMap = client.ObjectKey{Namespace: c.Namespace, Name: c.Lease + "-subdomains"}
	members, err := join.New(opts)
	switch {
	case err != nil && c.CentralMode == leaveMode:
		if !errors.Is(err, fs.ErrNotExist) {
			opts.Log.Warn("cannot revoke the credentials of clusters that may have joined", "error", err)
		}
		return nil, nil, nil
	case err != nil:
		return nil, nil, fmt.Errorf("--central-config and --central-ca: %w", err)
	case c.CentralMode == leaveMode:
		return nil, members, m.Add(manager.RunnableFunc(members.Run))
	}
	return members, members, m.Add(manager.RunnableFunc(members.Run))
}

// rivalsOf reads the credentials of all applicants except one cluster.
func rivalsOf(ctx context.Context, cluster string, applicants []controller.Applicant, installer *install.Engine) (rivals []join.Rival) {
	for _, a := range applicants {
		if a.Name == cluster {
			continue
		}
		rival := join.Rival{Cluster: a.Name, Err: errors.New("it has no usable kubeconfig")}
		if a.Config != nil {
			rival.Credential, rival.Err = installer.Credential(ctx, a.Cluster, a.Namespace)
		}
		rivals = append(rivals, rival)
	}
	return rivals
}

// lacksCredential reports whether a cluster is stalled, and is known to have no credential.
func lacksCredential(ctx context.Context, cluster string, reconciler *controller.Controller, installer *install.Engine) bool {
	stalled, isStalled := reconciler.Stalled(cluster)
	if !isStalled {
		return false
	}
	credential, err := installer.Credential(ctx, stalled.Cluster, stalled.Namespace)
	return err == nil && credential == nil
}
