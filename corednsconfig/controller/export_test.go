package controller

import "sigs.k8s.io/controller-runtime/pkg/event"

// Triggers returns the channel on which the controller requests a reconciliation.
func (c *Controller) Triggers() <-chan event.GenericEvent { return c.trigger }
