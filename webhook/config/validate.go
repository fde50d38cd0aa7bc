package config

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/backend"
)

// Validate reports all invalid settings, as *setting.Error values.
func (f *File) Validate() error {
	errs := []error{f.Policy().Validate(), f.Options.Validate()}
	for i, v := range f.Views {
		path := fmt.Sprintf("views[%d]", i)
		errs = append(errs, setting.Under(path, v.validate()))
		for j, other := range f.Views[:i] {
			errs = append(errs, setting.Under(path, v.checkDisjoint(other, j)))
		}
	}
	return f.Spelling.Apply(errors.Join(errs...))
}

// Consistent checks dependencies between settings. It is separate from Validate, because flags can change settings after the file was read.
func (f *File) Consistent() error {
	var errs setting.Errors
	if len(f.Names.TakeOver) > 0 {
		f.requireOwnerID("names.takeOver", &errs)
	}
	for i, v := range f.Views {
		if v.ZonesFrom != nil && !f.Kubernetes.Enabled {
			errs.Add(fmt.Sprintf("views[%d].zonesFrom", i), "", "requires kubernetes.enabled, because DNSZones are read from the API server")
		}
		for j, r := range v.Rules {
			if r.EvenWithoutAddress && !f.Kubernetes.Enabled {
				errs.Add(fmt.Sprintf("views[%d].rules[%d].evenWithoutAddress", i, j), "true",
					"requires kubernetes.enabled, because external-dns does not report such objects")
			}
			if r.Shares() {
				f.requireOwnerID(fmt.Sprintf("views[%d].rules[%d].share", i, j), &errs)
			}
		}
	}

	for _, name := range slices.Sorted(maps.Keys(f.Targets)) {
		if kind, object := f.Targets[name].Follows(); object != nil && !f.Kubernetes.Enabled {
			errs.Add("targets."+name+"."+kind, "", "requires kubernetes.enabled, because the address is read from the API server")
		}
	}
	if on := f.Overrides.Share; on != nil && *on {
		f.requireOwnerID("overrides.share", &errs)
	}
	// A heartbeat needs kubernetes.enabled, too. That is not checked here, because doctor --no-kubernetes must accept the same file. The
	// webhook only warns about it.
	if f.WritesHeartbeat() {
		f.requireOwnerID("heartbeat", &errs)
	}
	if f.Names.NeedObjects() && !f.Kubernetes.Enabled {
		errs.Add("names", "", "requires kubernetes.enabled, because external-dns reports only one of the objects that request a name")
	}
	return f.Spelling.Apply(errors.Join(errs...))
}

// requireOwnerID adds an error about the field unless this cluster has its own owner ID, which shared names and heartbeats need.
func (f *File) requireOwnerID(field string, errs *setting.Errors) {
	switch {
	case f.ExternalDNS.Registry != "txt":
		errs.Add(field, "",
			"requires externalDNS.registry txt, and external-dns with --registry=txt: only its ownership records show whose a record is")
	case f.ExternalDNS.TXTOwnerID == "default":
		errs.Add(field, "",
			"requires externalDNS.txtOwnerID, and external-dns with --txt-owner-id: the ID must be unique, "+
				"because it identifies this cluster's records")
	}
}

// validate validates the settings of a view that are not part of policy.View.
func (v View) validate() error {
	var errs setting.Errors
	_, learnsZones := v.Backend.Settings.(ZoneLearner)
	hasZones := len(v.Zones) > 0 || v.ZonesFrom != nil || learnsZones || v.FindsZonesAtService()
	if !hasZones {
		want := "must be the zones that this view publishes into, for example [example.org]"
		if _, canFind := v.Backend.Settings.(zoneFinder); canFind {
			want += ". To find them at the service, set domainFilter instead"
		}
		errs.Add("zones", "", want)
	}
	if v.DomainFilter != nil {
		errs = append(errs, setting.Under("domainFilter", v.DomainFilter.Validate()))
	}
	if v.ZonesFrom != nil {
		errs = append(errs, setting.Under("zonesFrom", v.ZonesFrom.Validate()))
	}

	if v.Backend.Settings == nil {
		errs.Add("backend", "", "is missing; must have one key, the kind of backend, above its settings")
	} else {
		errs = append(errs, setting.Under("backend."+v.Backend.Kind, v.Backend.Settings.Validate()))
	}
	return errors.Join(errs...)
}

// checkDisjoint reports zones that v and an earlier view both publish to the same backend, because each view would manage the other's
// records.
func (v View) checkDisjoint(earlier View, earlierIndex int) error {
	if !v.Backend.SharesZones(earlier.Backend) {
		return nil
	}
	sharesChildZones := v.Backend.Equal(earlier.Backend) // with different settings, a child zone may be stored separately from its parent
	overlap := func(a, b string) bool {
		if a == b {
			return true
		}
		isOneInOther := backend.InZone(a, b) || backend.InZone(b, a)
		return sharesChildZones && isOneInOther
	}

	var errs []error
	for i, zone := range v.Zones {
		for j, other := range earlier.Zones {
			if overlap(canonical(zone), canonical(other)) {
				want := fmt.Sprintf("overlaps %s (views[%d].zones[%d]) on the same backend; "+
					"use another backend for one of the views, or one view for both", other, earlierIndex, j)
				errs = append(errs, &setting.Error{Field: fmt.Sprintf("zones[%d]", i), Value: zone, Want: want})
			}
		}
	}
	return errors.Join(errs...)
}

// CanonicalZones returns the view's zones in canonical form, as backends use them.
func (v View) CanonicalZones() []string {
	out := make([]string, len(v.Zones))
	for i, z := range v.Zones {
		out[i] = canonical(z)
	}
	return out
}

// canonical returns the canonical form of a zone's name. It returns an invalid name unchanged, because policy.View reports it.
func canonical(zone string) string {
	if name, err := backend.Name(zone); err == nil {
		return name
	}
	return zone
}
