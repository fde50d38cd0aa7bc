// Package externaldns runs external-dns inside this process: its sources, registry and plan, with the user's flags, and a webhook as its
// provider.
package externaldns

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/go-logr/logr"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/external-dns/endpoint"
	upstream "sigs.k8s.io/external-dns/pkg/apis/externaldns"
	"sigs.k8s.io/external-dns/pkg/apis/externaldns/validation"
	"sigs.k8s.io/external-dns/plan"
	"sigs.k8s.io/external-dns/provider"
	"sigs.k8s.io/external-dns/registry"
	"sigs.k8s.io/external-dns/registry/noop"
	"sigs.k8s.io/external-dns/registry/txt"
	"sigs.k8s.io/external-dns/source"
	"sigs.k8s.io/external-dns/source/annotations"
)

// ExternalDNS is an external-dns that reads the objects of a cluster.
type ExternalDNS struct {
	*Selection
	policy   plan.Policy
	release  string
	source   source.Source
	warnings *warnings
	webhook  Webhook

	created map[endpoint.EndpointKey]bool // the aliases of all synchronizations; see asFormerAlias

	// These fields are from the last synchronization.
	current, desired    []*endpoint.Endpoint
	unrecognizedAliases map[endpoint.EndpointKey]bool
}

// New starts to read the objects that the flags select, until ctx is canceled. The flags have the meaning that they have in this release of
// external-dns; "" is the latest release.
func New(ctx context.Context, args []string, release string, cluster *rest.Config, webhook Webhook) (*ExternalDNS, error) {
	selection, err := selectionOf(args, release)
	if err != nil {
		return nil, err
	}
	config := selection.config
	if IsOn(args, LegacyPrefixFlag) {
		cluster = withLegacyPrefix(cluster, config.AnnotationPrefix)
	}
	if annotations.AnnotationKeyPrefix != config.AnnotationPrefix { // an earlier external-dns in this process may still read the variable
		annotations.SetAnnotationPrefix(config.AnnotationPrefix)
	}
	log.SetLogger(logr.Discard()) // without a logger, controller-runtime prints a long warning

	e := &ExternalDNS{
		Selection: selection,
		policy:    plan.Policies[config.Policy],
		release:   release,
		warnings:  collectWarnings(),
		webhook:   webhook,
		created:   map[endpoint.EndpointKey]bool{},
	}
	for _, conflict := range e.newerFlags.conflicts(config.Sources) {
		e.warnings.add(conflict)
	}

	informerError := informerErrors()
	ctx, cancel := context.WithCancelCause(ctx)
	stopWatching := whenForbidden(informerError, cancel) // a source would wait for a minute
	defer stopWatching()
	if err := e.startSources(ctx, cluster); err != nil {
		if cause := context.Cause(ctx); errors.Is(cause, errForbidden) {
			err = cause
		} else if why := informerError.Load(); why != "" {
			err = fmt.Errorf("%w: %s", err, why)
		}
		return nil, fmt.Errorf("sources of external-dns: %w", err)
	}
	return e, nil
}

func parse(args []string) (*upstream.Config, error) {
	for old, name := range RenamedFlags() {
		if HasFlag(args, old) {
			return nil, fmt.Errorf("--%s is called --%s since external-dns v0.22: use the new name", old, name)
		}
	}
	config := upstream.NewConfig()
	if err := config.ParseFlags(args); err != nil {
		return nil, err
	}
	config.Provider = upstream.ProviderWebhook // the flags may be for another provider
	if !slices.Contains([]string{upstream.RegistryTXT, upstream.RegistryNoop}, config.Registry) {
		return nil, fmt.Errorf("--registry=%s is not supported here, because its records cannot be read; must be txt or noop", config.Registry)
	}
	return config, validation.ValidateConfig(config)
}

// OwnerID returns the owner ID of its records.
func (e *ExternalDNS) OwnerID() string { return e.config.TXTOwnerID }

// Compared returns the requested and the existing records of the last synchronization. The caller must not modify them.
func (e *ExternalDNS) Compared() (requested, existing []*endpoint.Endpoint) {
	isIgnored := func(r *endpoint.Endpoint) bool { return !e.ManagesRecord(r.DNSName, r.RecordType) }
	return slices.DeleteFunc(slices.Clone(e.desired), isIgnored), e.current
}

// Owns reports whether external-dns recognizes an existing record as its own.
func (e *ExternalDNS) Owns(record *endpoint.Endpoint) bool {
	return record.IsOwnedBy(e.OwnerID()) && !e.unrecognizedAliases[record.Key()]
}

// Synchronize runs one synchronization, like external-dns's controller. It returns the planned changes.
func (e *ExternalDNS) Synchronize(ctx context.Context) (*plan.Changes, error) {
	p := &webhookProvider{ctx: ctx, webhook: e.webhook}
	registry, err := e.newRegistry(p)
	if err != nil {
		return nil, err
	}
	current, err := registry.Records(ctx)
	if err != nil {
		return nil, err
	}
	found, err := e.endpoints(context.WithValue(ctx, provider.RecordsContextKey, current))
	if err != nil {
		return nil, fmt.Errorf("sources of external-dns: %w", err)
	}
	desired, err := registry.AdjustEndpoints(e.newerFlags.filter(found))
	if err != nil {
		return nil, err
	}
	e.current, e.desired = current, desired
	if e.unrecognizedAliases, err = e.findUnrecognizedAliases(ctx, p.listed); err != nil {
		return nil, err
	}

	changes, err := calculate(plan.Plan{
		Policies:       []plan.Policy{e.policy},
		Current:        current,
		Desired:        desired,
		DomainFilter:   endpoint.MatchAllDomainFilters{e.filter, registry.GetDomainFilter()},
		ManagedRecords: e.config.ManagedDNSRecordTypes,
		ExcludeRecords: e.config.ExcludeDNSRecordTypes,
		OwnerID:        registry.OwnerID(),
		OldOwnerID:     e.config.TXTOwnerOld,
	})
	if err != nil {
		return nil, err
	}
	if !changes.HasChanges() {
		return changes, nil
	}
	for _, record := range changes.Create {
		if e.asFormerAlias(record) != nil {
			e.created[record.Key()] = true
		}
	}
	return changes, registry.ApplyChanges(ctx, changes)
}

// endpoints returns what the objects request.
func (e *ExternalDNS) endpoints(ctx context.Context) ([]*endpoint.Endpoint, error) {
	e.warnings.forgetInvalid()
	found, err := e.source.Endpoints(ctx)
	if err != nil {
		return nil, err
	}
	reported := make([]*endpoint.Endpoint, 0, len(found))
	for _, record := range found {
		if skipsEndpoint(e.release, record) {
			e.warnings.addInvalid(record.DNSName, "external-dns skips the "+record.RecordType+" record, because it has no targets")
		} else {
			reported = append(reported, record)
		}
	}
	return reported, nil
}

// newRegistry returns the registry that the flags select.
func (e *ExternalDNS) newRegistry(p provider.Provider) (registry.Registry, error) {
	if e.config.Registry == upstream.RegistryNoop {
		return noop.New(e.config, p)
	}
	return txt.New(e.config, p)
}
