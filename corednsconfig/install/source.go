package install

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"path/filepath"
	"strings"
	"time"

	"helm.sh/helm/v4/pkg/chart/loader/archive"
	download "helm.sh/helm/v4/pkg/getter"
	"helm.sh/helm/v4/pkg/registry"
	repo "helm.sh/helm/v4/pkg/repo/v1"
	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/internal/textfile"
)

// Source specifies where the chart of external-dns is, with the same settings as "helm install".
type Source struct {
	Chart       string `placeholder:"CHART" help:"Chart to install instead of the embedded one: oci://HOST/PATH/NAME, the https:// URL of an archive, or a name in --external-dns-repository."`
	Repository  string `placeholder:"URL" help:"Helm repository that has the chart: https://HOST/PATH."`
	Version     string `placeholder:"VERSION" help:"Chart version, such as 1.2.3. Not needed for an archive."`
	Path        string `placeholder:"DIRECTORY" help:"Directory of the chart in a Git repository's archive, such as charts/external-dns."`
	Credentials string `placeholder:"DIRECTORY" help:"Directory with credentials for the chart's server: the files username and password, or .dockerconfigjson. ca.crt contains the server's CA certificate."`
}

// Validate implements kong's check of flags.
func (s Source) Validate() error {
	const flag = "--external-dns-"
	switch {
	case s == Source{}:
		return nil
	case s.Path != "" && !s.isDirectoryInArchive():
		return fmt.Errorf(
			"%spath: %q: must be a directory such as charts/external-dns, with the https:// address of an archive as %schart",
			flag, s.Path, flag,
		)
	case s.Repository != "" && !s.isNameInRepository():
		return fmt.Errorf("%srepository: %q: must be https://HOST/PATH, with the name of a chart in it as %schart", flag, s.Repository, flag)
	case s.Repository == "" && !isChartURL(s.Chart):
		return fmt.Errorf("%schart: must be oci://HOST/PATH/NAME, https://HOST/PATH/NAME-VERSION.tgz, or a name with %srepository", flag, flag)
	case s.Version == "" && !strings.HasPrefix(s.Chart, "https://"):
		return fmt.Errorf("%sversion: must be the chart's version, such as 1.2.3", flag)
	}
	return nil
}

func (s Source) isDirectoryInArchive() bool {
	return fs.ValidPath(s.Path) && s.Repository == "" && strings.HasPrefix(s.Chart, "https://")
}

func (s Source) isNameInRepository() bool {
	return strings.HasPrefix(s.Repository, "https://") && s.Chart != "" && !strings.ContainsAny(s.Chart, ":/")
}

// isChartURL reports whether the text is an https:// or oci:// URL without credentials.
func isChartURL(text string) bool {
	u, err := url.Parse(text)
	if err != nil || u.Host == "" || u.User != nil {
		return false
	}
	return u.Scheme == "https" || u.Scheme == "oci"
}

// NamedChart returns the chart of a source. It is fetched at its first use. The digest depends only on the source, so an
// unavailable server does not change any cluster.
func NamedChart(s Source) *Chart {
	name := []string{s.Repository, s.Chart, s.Version}
	if s.Path != "" {
		name = append(name, s.Path)
	}
	sum := sha256.Sum256([]byte(strings.Join(name, "\n")))
	return &Chart{fetch: s.fetch, digest: hex.EncodeToString(sum[:]), slots: make(chan struct{}, maxRenders)}
}

// fetch returns the files of the chart.
func (s Source) fetch() ([]*archive.BufferedFile, error) {
	data, err := s.download()
	if err != nil {
		return nil, fmt.Errorf("fetch chart %s: %w", s.Chart, err)
	}
	files, err := archive.LoadArchiveFiles(bytes.NewReader(data))
	if err != nil {
		return nil, fmt.Errorf("fetch chart %s: %w", s.Chart, err)
	}
	return s.chartFiles(files)
}

// chartFiles returns the files in the chart's directory.
func (s Source) chartFiles(files []*archive.BufferedFile) ([]*archive.BufferedFile, error) {
	if s.Path == "" {
		return files, nil
	}
	var chart []*archive.BufferedFile
	for _, f := range files {
		if name, ok := strings.CutPrefix(f.Name, s.Path+"/"); ok {
			chart = append(chart, &archive.BufferedFile{Name: name, ModTime: f.ModTime, Data: f.Data})
		}
	}
	if len(chart) == 0 {
		return nil, fmt.Errorf("fetch chart %s: the archive has no directory %s", s.Chart, s.Path)
	}
	return chart, nil
}

// fetchTimeout limits the download of a file.
const fetchTimeout = 20 * time.Second

// download returns the archive with the chart.
func (s Source) download() ([]byte, error) {
	transport := &http.Transport{
		Proxy: http.ProxyFromEnvironment, DisableCompression: true,
		TLSClientConfig: &tls.Config{MinVersion: tls.VersionTLS12},
	}
	defer transport.CloseIdleConnections()
	username, password, err := s.loadCredentials(transport.TLSClientConfig)
	if err != nil {
		return nil, err
	}

	if image, ok := strings.CutPrefix(s.Chart, registry.OCIScheme+"://"); ok {
		return s.pullFromRegistry(image, transport, username, password)
	}
	return s.downloadOverHTTPS(transport, username, password)
}

func (s Source) pullFromRegistry(image string, transport *http.Transport, username, password string) ([]byte, error) {
	client, err := registry.NewClient(
		registry.ClientOptHTTPClient(&http.Client{Transport: transport, Timeout: fetchTimeout}),
		registry.ClientOptBasicAuth(username, password), registry.ClientOptCredentialsFile(filepath.Join(s.Credentials, ".dockerconfigjson")),
	)
	if err != nil {
		return nil, err
	}
	pulled, err := client.Pull(image + ":" + s.Version)
	if err != nil {
		return nil, err
	}
	return pulled.Chart.Data, nil
}

// downloadOverHTTPS returns the archive at the URL in s.Chart, or at the URL that the index of s.Repository lists for it.
func (s Source) downloadOverHTTPS(transport *http.Transport, username, password string) ([]byte, error) {
	credentialsURL := cmp.Or(s.Repository, s.Chart)
	httpGetter, err := download.NewHTTPGetter( // it sends the credentials only to the server of this URL
		download.WithURL(credentialsURL), download.WithBasicAuth(username, password),
		download.WithTransport(transport), download.WithTimeout(fetchTimeout),
	)
	if err != nil {
		return nil, err
	}

	address := s.Chart
	if s.Repository != "" {
		index, err := httpGetter.Get(strings.TrimSuffix(s.Repository, "/") + "/index.yaml")
		if err != nil {
			return nil, err
		}
		if address, err = s.archiveURL(index.Bytes()); err != nil {
			return nil, err
		}
	}
	data, err := httpGetter.Get(address)
	if err != nil {
		return nil, err
	}
	return data.Bytes(), nil
}

// archiveURL returns the address of the chart's archive from the index of its repository.
func (s Source) archiveURL(index []byte) (string, error) {
	var all repo.IndexFile
	if err := yaml.Unmarshal(index, &all); err != nil {
		return "", fmt.Errorf("the index of %s: %w", s.Repository, err)
	}
	for _, c := range all.Entries[s.Chart] {
		if c != nil && c.Metadata != nil && c.Version == s.Version && len(c.URLs) > 0 {
			return repo.ResolveReferenceURL(s.Repository, c.URLs[0])
		}
	}
	return "", fmt.Errorf("%s has no version %s of it", s.Repository, s.Version)
}

// loadCredentials reads the current credentials of the server, and adds the CA certificate to the TLS configuration.
func (s Source) loadCredentials(tlsConfig *tls.Config) (username, password string, err error) {
	if s.Credentials == "" {
		return "", "", nil
	}
	texts := map[string]string{}
	for _, name := range []string{"username", "password", "ca.crt"} {
		text, err := textfile.Read(filepath.Join(s.Credentials, name))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return "", "", err
		}
		texts[name] = strings.TrimSpace(string(text))
	}
	if texts["ca.crt"] != "" {
		tlsConfig.RootCAs = x509.NewCertPool()
		if !tlsConfig.RootCAs.AppendCertsFromPEM([]byte(texts["ca.crt"])) {
			return "", "", fmt.Errorf("%s: must be certificates in PEM", filepath.Join(s.Credentials, "ca.crt"))
		}
	}
	return texts["username"], texts["password"], nil
}
