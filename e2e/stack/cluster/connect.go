package cluster

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
)

// Connect links the nodes of two clusters directly, so that the pods of each reach the other's NodeIP. Those of the other cluster also
// reach these addresses of c's load balancers. The machine itself gets no route.
func (c *Cluster) Connect(ctx context.Context, other *Cluster, loadBalancers ...netip.Addr) error {
	toOther, toThis := fmt.Sprintf("peer%d", other.node.PID), fmt.Sprintf("peer%d", c.node.PID)
	err := errors.Join(
		c.node.ipInNode(ctx, "link", "add", toOther, "type", "veth", "peer", "name", toThis, "netns", fmt.Sprint(other.node.PID)),
		c.node.ipInNode(ctx, "addr", "add", c.NodeIP.String(), "peer", other.NodeIP.String(), "dev", toOther),
		other.node.ipInNode(ctx, "addr", "add", other.NodeIP.String(), "peer", c.NodeIP.String(), "dev", toThis),
		c.node.ipInNode(ctx, "link", "set", toOther, "up"),
		other.node.ipInNode(ctx, "link", "set", toThis, "up"))
	for _, address := range loadBalancers {
		err = errors.Join(err, other.node.ipInNode(ctx, "route", "add", address.String(), "via", c.NodeIP.String(), "dev", toThis))
	}
	return err
}
