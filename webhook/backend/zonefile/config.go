package zonefile

import (
	"errors"
	"path/filepath"
	"strings"

	"github.com/spokedns/spokedns/webhook/setting"
)

// Config defines the names of the zone files.
type Config struct {
	Directory string `yaml:"directory" name:"directory" help:"Directory of the zone files." placeholder:"DIR"`
	Name      string `yaml:"name"      name:"name"      help:"Name of a zone's file; * is replaced by the zone." default:"db.*"`
}

// defaultName is the default of CoreDNS's plugin auto.
const defaultName = "db.*"

// Places identifies where the zones are stored. Views with a common place publish into the same zones.
func (c Config) Places() []string {
	return []string{filepath.Join(c.Directory, c.Name)}
}

// Validate reports every invalid setting as a *setting.Error. It does not read files.
func (c Config) Validate() error {
	var errs setting.Errors
	if c.Directory == "" {
		errs.Add("directory", "", "must be the directory of the zone files, for example /zones")
	}
	isFilePattern := strings.Count(c.Name, "*") == 1 && !strings.Contains(c.Name, "/")
	if c.Name != "" && !isFilePattern {
		errs.Add("name", c.Name, "must be a file name with one * in the place of the zone, for example "+defaultName)
	}
	return errors.Join(errs...)
}
