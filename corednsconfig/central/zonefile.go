package central

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/internal/dnsname"
)

// ZoneFile is a zone that CoreDNS answers from a file, not from etcd.
type ZoneFile struct {
	Zone string `yaml:"zone"` // in lower case, without a trailing dot
	File string `yaml:"file"` // path in CoreDNS's container
	// Contents are the file's contents. They are optional, and only validated, because CoreDNS does not start with an
	// invalid zone file.
	Contents string `yaml:"contents"`
}

func (s Server) validateZoneFiles() (errs fieldErrors) {
	for i, z := range s.ZoneFiles {
		field := fmt.Sprintf("zoneFiles[%d].", i)
		if !isZone(z.Zone) {
			errs.add(field+"zone", z.Zone, validZone)
			continue
		}
		if slices.ContainsFunc(s.ZoneFiles[:i], func(o ZoneFile) bool { return o.Zone == z.Zone }) {
			errs.add(field+"zone", z.Zone, "one file for each zone")
		}
		if !filePattern().MatchString(z.File) {
			errs.add(field+"file", z.File, validFile)
		}
		if z.Contents == "" {
			continue
		}
		if err := checkContents(z); err != nil {
			errs = append(errs, fmt.Errorf("%scontents: %w", field, err))
		}
	}
	return errs
}

// checkContents returns an error if CoreDNS would reject the zone file.
func checkContents(z ZoneFile) error {
	apex := dns.Fqdn(z.Zone)
	soaRecords := 0
	records := dns.NewZoneParser(strings.NewReader(z.Contents), apex, "")
	for rr, ok := records.Next(); ok; rr, ok = records.Next() {
		name := strings.ToLower(rr.Header().Name)
		if !dns.IsSubDomain(apex, name) {
			return fmt.Errorf("%s: must be a name in %s", name, z.Zone)
		}
		if rr.Header().Rrtype == dns.TypeSOA && name == apex {
			soaRecords++
		}
	}
	if err := records.Err(); err != nil {
		return err
	}
	if soaRecords != 1 {
		return fmt.Errorf("%d SOA records of %s: there must be exactly one", soaRecords, z.Zone)
	}
	return nil
}

// checkOverlap returns an error for each zone file that would hide names in etcd.
func (s Server) checkOverlap(l Landscape) error {
	var errs []error
	for i, z := range s.ZoneFiles {
		for _, zone := range l.allZones() {
			// A zone file may be below a base domain, but not below a zone in which clusters publish names.
			isBaseDomain := slices.Contains(l.Zones, zone)
			isInClusterZone := dnsname.InZone(z.Zone, zone) && !isBaseDomain
			if z.Zone == zone || isInClusterZone {
				errs = append(errs, fmt.Errorf("zoneFiles[%d].zone is %q: must not be a zone in %s, whose names are in etcd", i, z.Zone, zone))
			}
		}
	}
	return errors.Join(errs...)
}
