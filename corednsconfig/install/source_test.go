package install_test

import (
	"strings"
	"testing"

	"github.com/spokedns/spokedns/corednsconfig/install"
)

func TestValidateSource(t *testing.T) {
	const repository = "https://charts.example.org"
	for name, c := range map[string]struct {
		source install.Source
		want   string // a part of the error; empty: valid
	}{
		"none":       {source: install.Source{}},
		"an archive": {source: install.Source{Chart: repository + "/a-1.2.3.tgz"}},
		"a name without a repository": {
			source: install.Source{Chart: "external-dns", Version: "1.2.3"},
			want:   "--external-dns-chart: must be oci://",
		},
		"a version alone": {
			source: install.Source{Version: "1.2.3"},
			want:   "--external-dns-chart: must be oci://",
		},
		"a password in the address": {
			source: install.Source{Chart: "oci://a:secret@example.org/a", Version: "1.2.3"},
			want:   "--external-dns-chart: must be oci://",
		},
		"no TLS": {
			source: install.Source{Chart: "a", Repository: "http://charts.example.org", Version: "1.2.3"},
			want:   "--external-dns-repository: ",
		},
		"an address in a repository": {
			source: install.Source{Chart: "oci://example.org/a", Repository: repository, Version: "1.2.3"},
			want:   "--external-dns-repository: ",
		},
		"a directory": {
			source: install.Source{Chart: repository + "/main.tar.gz", Path: "charts/a"},
		},
		"a directory outside the archive": {
			source: install.Source{Chart: repository + "/main.tar.gz", Path: "../a"},
			want:   "--external-dns-path: ",
		},
		"a directory in an OCI chart": {
			source: install.Source{Chart: "oci://example.org/a", Version: "1.2.3", Path: "a"},
			want:   "--external-dns-path: ",
		},
		"no version": {
			source: install.Source{Chart: "a", Repository: repository},
			want:   "--external-dns-version: must be",
		},
	} {
		err := c.source.Validate()
		if err == nil {
			if c.want != "" {
				t.Errorf("%s: accepted, want %q", name, c.want)
			}
			continue
		}
		if c.want == "" || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
		if strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: the error shows the password: %v", name, err)
		}
	}
}

// TestDigestOfNamedChartDependsOnSource checks that the digest depends only on the source, so that it is known while the server is
// unavailable.
func TestDigestOfNamedChartDependsOnSource(t *testing.T) {
	one := install.Source{Chart: "a", Repository: "https://charts.example.org", Version: "1.2.3", Credentials: "/x"}
	otherVersion := one
	otherVersion.Version = "1.2.4"
	otherCredentials := one
	otherCredentials.Credentials = "/y"
	w := wish(t, nil)
	digest := install.NamedChart(one).Digest(w)
	if digest == install.NamedChart(otherVersion).Digest(w) || digest != install.NamedChart(otherCredentials).Digest(w) {
		t.Error("want another digest for another version, and the same for other credentials")
	}
}
