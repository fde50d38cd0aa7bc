package clienttls

import (
	"crypto/tls"
	"net/http"

	"github.com/spokedns/spokedns/internal/setting"
)

// Transport is an http.RoundTripper that reloads its TLS configuration when the CA file changes.
type Transport struct{ followed *Followed[*http.Transport] }

// Transport reads and validates the files, and returns a copy of base that uses them. After the CA file has changed, existing connections
// are not reused. Errors are of type *setting.Error.
func (f Files) Transport(base *http.Transport) (*Transport, error) {
	var last *http.Transport
	build := func() (*http.Transport, error) {
		config, err := f.Config()
		if err != nil {
			return nil, err
		}
		if last != nil {
			last.CloseIdleConnections()
		}
		last = base.Clone()
		last.TLSClientConfig = config
		return last, nil
	}
	t := &Transport{followed: Follow(build, f.CAFile)}
	_, err := t.followed.Now() // reports invalid files before the first request
	return t, err
}

// RoundTrip implements http.RoundTripper.
func (t *Transport) RoundTrip(req *http.Request) (*http.Response, error) {
	current, err := t.followed.Now()
	if err != nil {
		if req.Body != nil {
			_ = req.Body.Close() // required by http.RoundTripper
		}
		return nil, &tls.CertificateVerificationError{Err: setting.Under("tls", err)}
	}
	return current.RoundTrip(req)
}

// CloseIdleConnections is what http.Client.CloseIdleConnections calls.
func (t *Transport) CloseIdleConnections() {
	if current, err := t.followed.Now(); err == nil {
		current.CloseIdleConnections()
	}
}
