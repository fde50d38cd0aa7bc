package claim

// Attachment describes how a host of a Route or VirtualService is attached to the Gateways that the object names.
type Attachment struct {
	Named    []Gateway // the Gateways that a Route names, even if they do not exist
	Mesh     bool      // the object names no Gateway, so it is only for clients in the cluster
	Rejected string    // why Gateways do not serve the host
	// ListenerSet is NAMESPACE/NAME of a ListenerSet, if only ListenerSets serve the host.
	ListenerSet string
}
