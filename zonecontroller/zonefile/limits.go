package zonefile

import (
	"fmt"
	"math"
	"regexp"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// The CRD has these limits, which DNS servers do not have.
const (
	maxNameServers = 16
	maxAddresses   = 8 // of one name server and family
)

// The CRD only accepts these forms of values, and package content also accepts others.
var (
	caaForm   = regexp.MustCompile(`^\d+ \w{1,15} "[^"]*"$`)
	dsForm    = regexp.MustCompile(`^\d+ \d+ [1-6] `)
	naptrForm = regexp.MustCompile(`^\d+ \d+ ("[^"]*" ){2}"`)
	svcbForm  = regexp.MustCompile(`^\d+ (\.|(\w([-\w/]*\w)?\.)+)( |$)`)
)

// checkValues returns why the CRD would refuse the values of a DNSRecord that is otherwise valid, or "".
func checkValues(r *v1alpha1.DNSRecordSpec) string {
	form := map[string]*regexp.Regexp{"CAA": caaForm, "DS": dsForm, "NAPTR": naptrForm, "SVCB": svcbForm, "HTTPS": svcbForm}[r.Type]
	for i, value := range r.Values {
		switch {
		case len(value) > v1alpha1.MaxValueLength:
			return fmt.Sprintf("a value has more than %d characters", v1alpha1.MaxValueLength)
		case form != nil && !form.MatchString(value):
			return fmt.Sprintf("spec.values[%d]: %q: a DNSRecord of type %s cannot have this form", i, value, r.Type)
		}
	}
	return ""
}

// FitTimes replaces the times of an SOA that DNS servers accept, but a DNSZone does not. It returns a warning for each.
func FitTimes(soa *v1alpha1.SOA) (warnings []string) {
	replace := func(field string, time *int64, with int64, want string) {
		warnings = append(warnings, fmt.Sprintf("spec.soa.%s: %d: must be more than %s, so %d is used", field, *time, want, with))
		*time = with
	}
	if soa.Refresh == 0 {
		replace("refresh", &soa.Refresh, v1alpha1.DefaultRefresh, "0")
	}
	if soa.Retry == 0 {
		replace("retry", &soa.Retry, v1alpha1.DefaultRetry, "0")
	}
	if soa.Expire <= soa.Refresh { // as a secondary, BIND also keeps a zone at least until its first retry
		replace("expire", &soa.Expire, min(soa.Refresh+soa.Retry, math.MaxInt32), "refresh")
	}
	return warnings
}

// checkLengths returns an error for each list of a DNSZone that is longer than the CRD allows.
func checkLengths(z *v1alpha1.DNSZone) (errs []error) {
	check := func(field string, length, limit int) {
		if length > limit {
			errs = append(errs, fmt.Errorf("the zone %s cannot be a DNSZone: %s: has %d entries: must have at most %d",
				z.Spec.ZoneName, field, length, limit))
		}
	}
	check("spec.nameServers", len(z.Spec.NameServers), maxNameServers)
	for i, server := range z.Spec.NameServers {
		check(fmt.Sprintf("spec.nameServers[%d].ipv4Addresses", i), len(server.IPv4Addresses), maxAddresses)
		check(fmt.Sprintf("spec.nameServers[%d].ipv6Addresses", i), len(server.IPv6Addresses), maxAddresses)
	}
	return errs
}
