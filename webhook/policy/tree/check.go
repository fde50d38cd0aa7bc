package tree

import (
	"net/url"
	"strings"
	"time"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/policy/health"
)

// Check is the health check for the addresses of a target.
type Check struct {
	TCP      int           `yaml:"tcp" help:"port that accepts connections"`
	HTTPS    string        `yaml:"https" help:"host name and path that answer with a status from 200 to 399, such as www.example.org/healthz; the certificate is not verified"`
	Every    time.Duration `yaml:"every" default:"2s" help:"interval between two checks"`
	Failures int           `yaml:"failures" default:"3" help:"failed checks in a row until an address is removed, while another one passes"`
}

func (c Check) validate(path string, errs *setting.Errors) {
	switch {
	case c.TCP != 0 && c.HTTPS != "":
		errs.Add(path+".https", c.HTTPS, "set either tcp or https, not both")
	case c.HTTPS != "":
		if u, err := c.URL(); err != nil || u.Host == "" || u.User != nil {
			errs.Add(path+".https", c.HTTPS, "must be a host name and a path, such as www.example.org/healthz")
		}
	case c.TCP == 0:
		errs.Add(path, "", "must have tcp with a port, such as 443, or https with a host name and a path")
	case c.TCP < 1 || c.TCP > 65535:
		errs.Add(path+".tcp", c.TCP, "must be a port from 1 to 65535")
	}

	if c.Every < time.Second {
		errs.Add(path+".every", c.Every, "must be 1s or more")
	}
	if c.Failures < 1 {
		errs.Add(path+".failures", c.Failures, "must be 1 or more")
	}
}

// URL returns the URL that an https check requests.
func (c Check) URL() (*url.URL, error) {
	return url.Parse("https://" + strings.TrimPrefix(c.HTTPS, "https://"))
}

// CheckResults are the present results of a Check.
type CheckResults struct {
	Settings  string // changes with what the check tests; "" if it does not run
	ByAddress map[string]health.Result
}
