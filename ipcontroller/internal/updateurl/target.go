// Package updateurl tells URLs the site's address: those of dynamic DNS services, and of services that send messages. Each URL is in a
// Secret, and no text that this package returns or stores has any part of it. The reasons for its decisions are in
// docs/design/update-urls.md.
package updateurl

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/validation"
)

// Target is the configuration of one URL.
type Target struct {
	Secret string // name of the Secret with the URL
	Post   string // text to post, with placeholders; empty for a GET request
	// Refresh is the time after which an unchanged address is sent again, or Never. With 0, it depends on the service.
	Refresh time.Duration
}

// Never is the Refresh of a URL that is only called for a new address.
const Never time.Duration = -1

// ParseTargets parses the values of the flag --update-urls, each SECRET or SECRET=TEXT, and of --update-url-refresh, each SECRET=TIME.
func ParseTargets(values, refreshes []string) ([]Target, error) {
	var targets []Target
	var errs []error
	for i, value := range values {
		name, post, _ := strings.Cut(value, "=")
		switch unknown := unknownPlaceholder(post); {
		case len(validation.IsDNS1123Subdomain(name)) > 0:
			// The value is not shown, because the likely mistake is to give the URL itself.
			errs = append(errs, fmt.Errorf("--update-urls: item %d: must start with the name of a Secret that has the URL, such as duckdns", i+1))
		case slices.ContainsFunc(targets, func(t Target) bool { return t.Secret == name }):
			errs = append(errs, fmt.Errorf("--update-urls: %q: must be listed only once", name))
		case unknown != "":
			errs = append(errs, fmt.Errorf("--update-urls: %q: placeholder %s: must be %s or %s", name, unknown, placeholder4, placeholder6))
		}
		targets = append(targets, Target{Secret: name, Post: post})
	}
	for i, value := range refreshes {
		name, interval, _ := strings.Cut(value, "=")
		listed := slices.IndexFunc(targets, func(t Target) bool { return t.Secret == name })
		switch refresh, isValid := parseRefresh(interval); {
		case listed < 0:
			errs = append(errs, fmt.Errorf("--update-url-refresh: item %d: must start with the name of a Secret in --update-urls", i+1))
		case !isValid:
			errs = append(errs, fmt.Errorf("--update-url-refresh: %q: must be 1 to 9999 hours or days, such as 12h or 6d, or never", value))
		default:
			targets[listed].Refresh = refresh
		}
	}
	return targets, errors.Join(errs...)
}

func parseRefresh(text string) (refresh time.Duration, isValid bool) {
	for suffix, unit := range map[string]time.Duration{"h": time.Hour, "d": day} {
		if number, found := strings.CutSuffix(text, suffix); found {
			n, err := strconv.Atoi(number)
			return time.Duration(n) * unit, err == nil && n >= 1 && n <= 9999
		}
	}
	return Never, text == "never"
}
