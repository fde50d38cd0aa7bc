package config

import (
	"fmt"

	"github.com/spokedns/spokedns/webhook/setting"
)

// publicZones is implemented by the settings of a backend that can tell whether all its zones are on the Internet.
type publicZones interface{ HasOnlyPublicZones() bool }

// Doubts returns all warnings, as setting.Error values: valid settings that are probably mistakes.
func (f *File) Doubts() []error {
	errs := setting.Errors(f.Policy().Doubts())
	for i, v := range f.Views {
		if v.isPublic() && len(v.Rules) == 0 && v.Addresses == nil {
			errs.Add(fmt.Sprintf("views[%d].rules", i), "", "view "+v.Name+" is public, but has neither rules nor addresses, so it publishes "+
				"internal names and private addresses, too; add rules for the public names, or set addresses: public")
		}
	}
	return errs
}

// isPublic reports whether the name or the backend of the view says that it is for clients on the Internet.
func (v View) isPublic() bool {
	settings, canTell := v.Backend.Settings.(publicZones)
	return v.Name == "public" || canTell && settings.HasOnlyPublicZones()
}
