package zonefile

import (
	"errors"
	"path/filepath"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/spokedns/spokedns/internal/setting"
)

// Config defines the names of the zone files.
type Config struct {
	Directory string `yaml:"directory" name:"directory" help:"Directory of the zone files." placeholder:"DIR"`
	Name      string `yaml:"name"      name:"name"      help:"Name of a zone's file; * is replaced by the zone." default:"db.*"`

	LocalServer string `yaml:"localServer" name:"local-server" help:"Host name of a server that runs beside each replica and reads only its files; * is replaced by the zone. Every replica then writes, and creates missing files with this name in SOA and NS." placeholder:"NAME"`
}

// IsLocal reports whether each replica has its own files.
func (c Config) IsLocal() bool { return c.LocalServer != "" }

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
	if c.LocalServer != "" && !isHostName(strings.Replace(c.LocalServer, "*", "example.org", 1)) {
		errs.Add("localServer", c.LocalServer, "must be the host name of the server, in which * stands for the zone, for example ns.*")
	}
	return errors.Join(errs...)
}

func isHostName(text string) bool {
	return len(validation.IsDNS1123Subdomain(strings.ToLower(strings.TrimSuffix(text, ".")))) == 0
}
