package controller

import (
	"sigs.k8s.io/controller-runtime/pkg/event"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
)

// Triggers returns the channel on which the controller requests a reconciliation.
func (c *Controller) Triggers() <-chan event.GenericEvent { return c.trigger }

// DropDetails gives a cluster's status the form that it has in a large landscape.
func DropDetails(cluster *v1alpha1.ClusterStatus) { dropDetails(cluster) }
