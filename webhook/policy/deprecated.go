package policy

// Fenced is RestrictsNamespaces.
//
// Deprecated: Use RestrictsNamespaces.
func (p *Policy) Fenced() bool { return p.RestrictsNamespaces() }

// Fenced is RestrictsNamespaces.
//
// Deprecated: Use RestrictsNamespaces.
func (n Names) Fenced() bool { return n.RestrictsNamespaces() }

// Readies is NeedsReadyEndpoints.
//
// Deprecated: Use NeedsReadyEndpoints.
func (c Config) Readies() bool { return c.NeedsReadyEndpoints() }
