package central

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/spokedns/spokedns/corednsconfig/etcdclient"
	"github.com/spokedns/spokedns/internal/sleep"
)

const (
	// watchInterval is the pause between two checks. Each is an entry in etcd's log, which all members write to their disks.
	watchInterval = 2 * time.Second
	// checkTimeout ends a check before gRPC's pauses between its attempts to connect become long.
	checkTimeout = 5 * time.Second
)

// watch runs the setup whenever authentication is off, as after etcd has lost its data, until ctx ends. It changes nothing in an etcd
// with authentication, because its file can be older than that of a setup during an upgrade.
func (o SetupOptions) watch(ctx context.Context, w io.Writer) {
	var hasFailed bool // a failed setup is repeated even if another one has turned authentication on, because it may have deleted a user
	var reported string
	for {
		isOn, err := o.hasAuthentication(ctx)
		if err == nil && (!isOn || hasFailed) {
			err = o.run(ctx, w)
			hasFailed = err != nil
		}
		state := "authentication is on"
		if err != nil {
			state = err.Error()
		}
		if state != reported && ctx.Err() == nil {
			fmt.Fprintln(w, state)
			reported = state
		}
		if sleep.For(ctx, watchInterval) != nil {
			return
		}
	}
}

// hasAuthentication asks etcd on a new connection, so that it uses renewed certificates.
func (o SetupOptions) hasAuthentication(ctx context.Context) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	client, err := etcdclient.Connect(ctx, o.Options, checkTimeout)
	if err != nil {
		return false, err
	}
	defer client.Close()
	status, err := client.AuthStatus(ctx)
	if err != nil {
		return false, fmt.Errorf("waiting for etcd at %s: %w", o.Servers(), err)
	}
	return status.Enabled, nil
}
