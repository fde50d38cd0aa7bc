package backendkind

import (
	"context"
	"fmt"

	"github.com/spokedns/spokedns/webhook/backend/zonefile"
	"github.com/spokedns/spokedns/webhook/config"
)

// IsLocal reports whether each replica has its own copy of the view's zones, for a name server that runs beside it.
func IsLocal(v config.View) bool { return LocalServer(v) != "" }

// LocalServer returns the host name of that server, with * for the zone, or "" if the view is not local.
func LocalServer(v config.View) string {
	if c, isFile := v.Backend.Settings.(*zonefile.Config); isFile {
		return c.LocalServer
	}
	return ""
}

// CreateLocalZones creates the missing files of local views, so that their server can answer before the first name is published.
func CreateLocalZones(ctx context.Context, backends []Opened) error {
	for _, o := range backends {
		files, isFile := o.Backend.(*zonefile.Backend)
		if !isFile {
			continue
		}
		for _, zone := range o.View.CanonicalZones() {
			if err := files.Create(ctx, zone); err != nil {
				return fmt.Errorf("view %s: %w", o.View.Name, err)
			}
		}
	}
	return nil
}
