// Package extdns implements external-dns's webhook protocol. It serves a Provider over HTTP, and responds to errors in such a way that
// external-dns does not exit and no records are lost.
//
// docs/design/protocol.md describes the statuses of the responses, and their reasons.
package extdns

import (
	"context"
	"iter"
	"time"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/plan"
)

// MediaType is the media type of the protocol. external-dns requires exactly this text.
const MediaType = "application/external.dns.webhook+json;version=1"

// Provider provides the records, and changes them. It must be safe for concurrent use. After an error, the status is 503: external-dns
// logs the error, changes nothing, and tries again in its next synchronization.
//
// Requests arrive in parts while they are still being read, so that 100,000 endpoints are never in memory at the same time. A part in
// either direction is valid until the next one. An error ends the sequence.
type Provider interface {
	// Filter returns the domain filter, or an error if the zones are not known yet. Unless listsZones is set, it may allow all names.
	Filter(listsZones bool) (*endpoint.DomainFilter, error)
	// Records returns the result of Encode for all existing records, or an error, but never an incomplete list. With ownersAsLabels, the
	// owners are labels of the records instead of ownership records, so that external-dns has to read only half as many.
	Records(ctx context.Context, ownersAsLabels bool) ([]byte, error)
	// AdjustParts converts the endpoints that external-dns has found to those that should be published, and passes these to respond. The
	// response is only sent if it succeeds.
	AdjustParts(ctx context.Context, parts iter.Seq2[[]*endpoint.Endpoint, error], respond func([]*endpoint.Endpoint)) error
	// ApplyParts makes the changes of all parts together, or none if parts yields an error. After an error, external-dns computes the missing
	// changes again.
	ApplyParts(ctx context.Context, parts iter.Seq2[*plan.Changes, error]) error
}

// Options configures a Handler. The zero value is valid.
type Options struct {
	// Budget is the maximum time of a call, including reading the request. Then the provider's context ends. One second later, the response is
	// sent even if the provider has not returned, because external-dns exits if it gets no response within 15 s. 0 means 13 s.
	Budget time.Duration
	// MaxBody is the maximum size of a request body in bytes. 0 means 64 MiB, which is enough for the endpoints of about 300,000 names.
	// Changes can be eight times as large.
	MaxBody int64
	// User and Password are the credentials for HTTP Basic authentication, which is required if Password is not empty.
	User, Password string
	// Observe, if set, is called after each response, with one of the Call constants, the status and the duration.
	Observe func(call string, status int, took time.Duration)
	// Wait, if set, is called before the records are listed for external-dns. Since external-dns begins a synchronization with this request,
	// the synchronization continues when Wait returns. Wait must leave enough of the Budget to list the records. Its time is not part of the
	// duration for Observe.
	Wait func(ctx context.Context)
	// BudgetAfterWait makes the Budget begin when Wait returns, for an external-dns whose timeout is longer than Wait and Budget together.
	BudgetAfterWait bool
	// Told, if set, reports whether an error has been logged already.
	Told func(error) bool
}

// The calls of the protocol, for logs and Observe.
const (
	CallNegotiate = "negotiate" // GET /
	CallRecords   = "records"   // GET /records
	CallAdjust    = "adjust"    // POST /adjustendpoints
	CallApply     = "apply"     // POST /records
	CallOther     = "other"     // anything else
)

const (
	defaultBudget  = 13 * time.Second
	defaultMaxBody = 64 << 20
	partsFactor    = 8 // factor by which the changes may exceed MaxBody; enough for 100,000 names of any length
	// grace is how long a provider may take to return its error after its context has ended.
	grace = time.Second
	// clientCap is the default size limit for responses in external-dns v0.23 and later, in bytes. external-dns exits if it is exceeded.
	clientCap = 32 << 20
)
