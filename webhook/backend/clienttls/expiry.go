package clienttls

import (
	"crypto/x509"
	"encoding/pem"
	"time"

	"github.com/spokedns/spokedns/internal/textfile"
)

// Expiry returns when the last CA certificate and the client certificate expire. A time is zero if its file is not set or unreadable.
func (f Files) Expiry() (authorities, client time.Time) {
	for _, c := range certificates(f.CAFile) {
		if c.NotAfter.After(authorities) { // during a rotation, the file contains the old and the new CA
			authorities = c.NotAfter
		}
	}
	return authorities, Expiry(f.CertFile)
}

// Expiry returns when the leaf certificate, which is the first in the file, expires. It returns zero if no certificate can be read.
func Expiry(file string) time.Time {
	if chain := certificates(file); len(chain) > 0 {
		return chain[0].NotAfter
	}
	return time.Time{}
}

// certificates returns the certificates of a PEM file, in order.
func certificates(file string) (out []*x509.Certificate) {
	if file == "" {
		return nil
	}
	text, err := textfile.Raw(file)
	if err != nil {
		return nil
	}
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if c, err := x509.ParseCertificate(block.Bytes); err == nil && block.Type == "CERTIFICATE" {
			out = append(out, c)
		}
	}
	return out
}
