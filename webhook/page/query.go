package page

import (
	"errors"
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/spokedns/spokedns/internal/idn"
	"github.com/spokedns/spokedns/webhook/status"
)

// maxNames limits the names on a page.
const maxNames = 1000

// rowStates returns the values of the filter state for rows.
func rowStates() []status.State {
	return append([]status.State{status.WithProblem}, status.RowStates()...)
}

// parseQuery parses the filters in a URL. With an error, the result has the valid ones. Unknown parameters are errors, because without a
// filter a script would get all names.
func parseQuery(given url.Values, states []status.State) (q status.Query, _ error) {
	var errs []error
	for _, key := range slices.Sorted(maps.Keys(given)) {
		with, err := withFilter(q, key, strings.TrimSpace(given.Get(key)), states)
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", key, err))
			continue
		}
		q = with
	}
	return q, errors.Join(errs...)
}

func withFilter(q status.Query, key, value string, states []status.State) (_ status.Query, err error) {
	switch key {
	case "q":
		q.Text = searchText(value)
	case "anywhere":
		q.Anywhere = value == "true"
	case "orOutside":
		q.OrOutside = value == "true"
	case "view":
		q.View = value
	case "zone":
		if value != "" {
			q.Zone, err = HostOf(value)
		}
	case "namespace":
		q.Namespace = value
	case "owner":
		q.Owner = value
	case "after":
		q.After = value
	case "state":
		q.State, err = oneOf(value, states)
	case "situation":
		q.Situation, err = oneOf(value, status.Situations())
	case "limit":
		if q.Limit, _ = strconv.Atoi(value); q.Limit < 1 || q.Limit > maxNames {
			err = fmt.Errorf("%q: must be a number from 1 to %d", value, maxNames)
		}
	default:
		err = errors.New("must be q, anywhere, view, zone, state, orOutside, situation, namespace, owner, after or limit")
	}
	return q, err
}

func oneOf[T ~string](value string, valid []T) (T, error) {
	if value != "" && !slices.Contains(valid, T(value)) {
		return "", fmt.Errorf("%q: must be one of %q", value, valid)
	}
	return T(value), nil
}

// hostInURL matches a URL or a host with a port. A slash alone is no sign of a URL, because reverse zones can have one (RFC 2317).
var hostInURL = regexp.MustCompile(`^(?:\w+://([^/:?#]*).*|([^/:]+):\d+)$`)

// searchText returns the part of a host name in what a user has typed or pasted.
func searchText(typed string) string {
	text := strings.ToLower(hostInURL.ReplaceAllString(typed, "$1$2"))
	if ascii, err := idn.ASCII(text); err == nil && ascii != text { // a letter can have several encodings
		text = idn.Unicode(ascii)
	}
	return strings.TrimSuffix(text, ".")
}

// filtersOf is the reverse of parseQuery.
func filtersOf(q status.Query) url.Values {
	filters := url.Values{
		"q": {q.Text}, "view": {q.View}, "zone": {q.Zone}, "state": {string(q.State)}, "namespace": {q.Namespace}, "owner": {q.Owner},
		"situation": {string(q.Situation)}, "after": {q.After},
	}
	if q.Limit != 0 {
		filters.Set("limit", strconv.Itoa(q.Limit))
	}
	maps.DeleteFunc(filters, func(_ string, values []string) bool { return values[0] == "" })
	return filters
}

// withQuery returns a relative URL with the filters of a query.
func withQuery(path string, q status.Query) string {
	return strings.TrimSuffix(path+"?"+filtersOf(q).Encode(), "?")
}
