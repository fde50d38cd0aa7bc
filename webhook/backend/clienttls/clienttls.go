// Package clienttls configures TLS clients from files with CA and client certificates, and reloads the files when they change.
package clienttls

import (
	"crypto/tls"
	"crypto/x509"
	"errors"

	"github.com/spokedns/spokedns/internal/secret"
	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/internal/textfile"
)

// Files holds the TLS settings of a client. The zero value trusts the system's CAs and presents no client certificate.
type Files struct {
	CAFile     string `yaml:"caFile"     name:"ca-file"     help:"Certificate authorities to trust instead of the system's, in PEM." placeholder:"FILE"`
	CertFile   string `yaml:"certFile"   name:"cert-file"   help:"Client certificate, in PEM." placeholder:"FILE"`
	KeyFile    string `yaml:"keyFile"    name:"key-file"    help:"Key of the client certificate, in PEM." placeholder:"FILE"`
	ServerName string `yaml:"serverName" name:"server-name" help:"Name in the server's certificate, when it is not the host it is reached by." placeholder:"NAME"`
}

// Validate reports every wrong setting as a *setting.Error. It does not read the files.
func (f Files) Validate() error {
	var missing string
	switch {
	case f.CertFile != "" && f.KeyFile == "":
		missing = "keyFile"
	case f.CertFile == "" && f.KeyFile != "":
		missing = "certFile"
	default:
		return nil
	}
	return &setting.Error{Field: missing, Want: "certFile and keyFile must be set together"}
}

// Config reads and validates the files, and returns the TLS configuration of a client. Errors are of type *setting.Error. The client
// certificate is read again at every handshake, so that renewing it needs no restart. The CA file is read only once: to pick up changes,
// call Config for each connection, or use Transport.
func (f Files) Config() (*tls.Config, error) {
	c := &tls.Config{MinVersion: tls.VersionTLS12, ServerName: f.ServerName}
	var errs setting.Errors
	if f.CAFile != "" {
		pem, err := textfile.Read(f.CAFile)
		c.RootCAs = x509.NewCertPool()
		switch {
		case err != nil:
			errs.Add("caFile", f.CAFile, "must be a readable file: "+err.Error())
		case !c.RootCAs.AppendCertsFromPEM(pem):
			errs.Add("caFile", f.CAFile, "must contain certificates in PEM")
		}
	}
	if f.CertFile != "" {
		if _, err := Pair(f.CertFile, f.KeyFile); err != nil {
			errs.Add("certFile", f.CertFile, "must be a certificate and its key in PEM: "+err.Error())
		}
		c.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return Pair(f.CertFile, f.KeyFile) }
	}
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}
	return c, nil
}

// Pair reads a certificate and its key.
func Pair(certFile, keyFile string) (*tls.Certificate, error) {
	cert, err := textfile.Read(certFile)
	if err != nil {
		return nil, err
	}
	key, err := secret.ReadFile(keyFile)
	if err != nil {
		return nil, err
	}
	pair, err := tls.X509KeyPair(cert, key)
	return &pair, err
}
