package dialect

import (
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

const autoModeAdvice = "pods on nodes of EKS Auto Mode (label eks.amazonaws.com/compute-type=auto) use a CoreDNS of the node, " +
	"which cannot be configured in the cluster: forward the zones with a rule of Route 53 Resolver in the cluster's VPC"

// hasEKSAutoMode reports whether the API server has the kind that configures the nodes of EKS Auto Mode. Unlike a list of the nodes, this
// needs no permission, and also works while there is no such node.
func (r *reader) hasEKSAutoMode() bool {
	discovery, canDiscover := r.Reader.(interface{ RESTMapper() meta.RESTMapper })
	if !canDiscover || r.err != nil {
		return false
	}
	_, err := discovery.RESTMapper().RESTMapping(schema.GroupKind{Group: "eks.amazonaws.com", Kind: "NodeClass"})
	return err == nil // the result only changes messages
}
