package view

import (
	"context"
	"time"
)

// Tend is UpdateSharedNames.
//
// Deprecated: Use UpdateSharedNames.
func (p *Provider) Tend(ctx context.Context) error { return p.UpdateSharedNames(ctx) }

// Tend is UpdateSharedNames.
//
// Deprecated: Use UpdateSharedNames.
func (s *Switch) Tend(ctx context.Context) error { return s.UpdateSharedNames(ctx) }

// Standing is LastLabelled.
//
// Deprecated: Use LastLabelled.
func (p *Provider) Standing() Labelled { return p.LastLabelled() }

// Moved is CheckZones.
//
// Deprecated: Use CheckZones.
func (p *Provider) Moved(ctx context.Context) (moved bool, took time.Duration) {
	return p.CheckZones(ctx)
}
