package check

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/command/internal/owners"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/server/backendkind"
	"github.com/spokedns/spokedns/webhook/view/apex"
)

// accessTimeout limits the wait for all services together.
const accessTimeout = 10 * time.Second

// checkAccess returns an error if a service refuses the credentials or a zone of a view. It also warns of hosts in the configuration whose
// records have no owner. It does nothing outside the chart's Job.
func checkAccess(ctx context.Context, f *config.File, stdout io.Writer) error {
	mode := currentJob()
	if mode == outsideJob {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, accessTimeout)
	defer cancel()
	results := make([]error, len(f.Views))
	unowned := make([][]string, len(f.Views))
	var opener backendkind.Opener
	var all sync.WaitGroup
	for i, v := range f.Views {
		all.Go(func() {
			results[i] = opener.TryCredentials(ctx, v, func(b backendkind.Opened) { unowned[i] = unownedHosts(ctx, f, b) })
		})
	}
	all.Wait()

	var refused []error
	for i, v := range f.Views {
		warnOfUnowned(f, v, unowned[i], stdout)
		err := results[i]
		if err == nil {
			continue
		}
		switch {
		case !backendkind.IsRefusal(err):
			fmt.Fprintf(stdout, "The credentials of view %s were not checked: %v. Run helm test afterwards.\n", v.Name, err)
		case mode == lenientJob || usesOwnServer(v):
			fmt.Fprintf(stdout, "WARNING: view %s: %v. This release may correct that. Run helm test afterwards.\n", v.Name, err)
		default:
			zone := backend.Errors(err)[0].Zone
			refused = append(refused, fmt.Errorf("view %s: %w. Fix: %s", v.Name, err, backendkind.Advice(v, zone, err)))
		}
	}
	return errors.Join(refused...)
}

// warnOfUnowned prints how external-dns becomes the owner of some hosts, if there are any.
func warnOfUnowned(f *config.File, v config.View, hosts []string, to io.Writer) {
	if len(hosts) == 0 {
		return
	}
	cannotOwn := func(host string) bool {
		return apex.CannotOwn(ownership.New(f.ExternalDNS), host, v.CanonicalZones())
	}
	firstStep := ""
	if slices.ContainsFunc(hosts, cannotOwn) {
		firstStep = apex.PrefixAdvice + ", which the apex needs, and "
	}
	fmt.Fprintf(to, "WARNING: view %s: these names have records without an owner, which are never updated: %s. "+
		"To let external-dns manage them, %srun `%s takeover` when the pod has this configuration\n",
		v.Name, strings.Join(hosts, ", "), firstStep, releaseCommand())
}

// unownedHosts returns the hosts that the configuration itself requests in a view, and whose records have no owner.
func unownedHosts(ctx context.Context, f *config.File, b backendkind.Opened) (unowned []string) {
	registry := ownership.New(f.ExternalDNS)
	if !registry.UsesTXTRecords() || releaseCommand() == "" {
		return nil
	}
	hosts := b.View.ListedHosts()
	for _, zone := range b.View.CanonicalZones() {
		if slices.ContainsFunc(hosts, func(host string) bool { return backend.InZone(host, zone) }) {
			records, _ := b.List(ctx, zone) // the running webhook reports these names, too
			unowned = append(unowned, owners.Unowned(b.View, zone, records, registry)...)
		}
	}
	return slices.DeleteFunc(unowned, func(host string) bool { return !slices.Contains(hosts, host) })
}
