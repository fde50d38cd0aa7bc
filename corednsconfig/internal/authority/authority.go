// Package authority is the certificate authority of the central etcd. It issues the certificates of etcd, of CoreDNS, of the user root and
// of joined clusters. etcd takes the common name of a client's certificate as its user.
package authority

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"path/filepath"
	"slices"
	"time"

	"github.com/spokedns/spokedns/internal/textfile"
)

// The names of files, and of the keys in a Secret.
const (
	CertFile = "tls.crt"
	KeyFile  = "tls.key"
	CAFile   = "ca.crt"
)

// Year is the unit of lifetimes.
const Year = 365 * 24 * time.Hour

// Files contain a certificate, its key and the trusted CAs in PEM form, by file name.
type Files map[string][]byte

// Subject describes a certificate.
type Subject struct {
	Name     string   // the common name
	Hosts    []string // names and addresses of a server; without any, the certificate is only for a client
	Lifetime time.Duration
}

// Authority issues certificates.
type Authority struct {
	certificate *x509.Certificate
	key         crypto.PrivateKey
	trusted     []byte // the CAs with which its clients verify etcd
}

// Generate returns the files of a new authority.
func Generate(name string, now time.Time) (Files, error) {
	template := templateOf(Subject{Name: name, Lifetime: 20 * Year}, now)
	template.IsCA, template.BasicConstraintsValid, template.MaxPathLenZero = true, true, true
	template.KeyUsage, template.ExtKeyUsage = x509.KeyUsageCertSign, nil
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	return Authority{certificate: template, key: key}.sign(template, key)
}

// Load reads an authority from the files in a directory.
func Load(dir string) (Authority, error) {
	files := Files{}
	for _, name := range []string{CertFile, KeyFile, CAFile} {
		text, err := textfile.Read(filepath.Join(dir, name))
		isOptional := name == CAFile && errors.Is(err, fs.ErrNotExist)
		if err != nil && !isOptional {
			return Authority{}, err
		}
		files[name] = text
	}
	a, err := Parse(files)
	if err != nil {
		return Authority{}, fmt.Errorf("%s: %w", dir, err)
	}
	return a, nil
}

// Parse returns the authority with this certificate and key. Its clients trust that certificate, and those in the optional CAFile.
func Parse(files Files) (Authority, error) {
	pair, err := files.pair()
	if err != nil {
		return Authority{}, fmt.Errorf("%s and %s must be a certificate and its key in PEM form: %w", CertFile, KeyFile, err)
	}
	if !pair.Leaf.IsCA {
		return Authority{}, fmt.Errorf("%s is the certificate of %q: must be that of a CA", CertFile, pair.Leaf.Subject.CommonName)
	}
	trusted := encode("CERTIFICATE", pair.Leaf.Raw)
	if !bytes.Equal(files[CAFile], trusted) {
		trusted = append(trusted, files[CAFile]...)
	}
	return Authority{certificate: pair.Leaf, key: pair.PrivateKey, trusted: trusted}, nil
}

// Trusting returns an authority whose clients also trust the CAs in a PEM file.
func (a Authority) Trusting(more []byte) Authority {
	for block, rest := pem.Decode(more); block != nil; block, rest = pem.Decode(rest) {
		if ca := encode(block.Type, block.Bytes); block.Type == "CERTIFICATE" && !bytes.Contains(a.trusted, ca) {
			a.trusted = slices.Concat(bytes.TrimSpace(a.trusted), []byte("\n"), ca)
		}
	}
	return a
}

// Fingerprint identifies the authority's own certificate together with the CAs that its clients trust.
func (a Authority) Fingerprint() string { return fmt.Sprintf("%x", sha256.Sum256(a.trusted)) }

// Expiry returns when the authority's own certificate expires.
func (a Authority) Expiry() time.Time { return a.certificate.NotAfter }

// Issue returns a new certificate with a new key.
func (a Authority) Issue(s Subject, now time.Time) (Files, error) {
	if now.After(a.certificate.NotAfter) {
		return nil, fmt.Errorf("the CA expired on %s: must be valid", a.certificate.NotAfter.Format(time.DateOnly))
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	files, err := a.sign(templateOf(s, now), key)
	if err != nil {
		return nil, err
	}
	files[CAFile] = a.trusted
	return files, nil
}

// Renew returns the current files if they are from this authority, for this subject, and in the first half of their lifetime. Otherwise,
// it issues new ones.
func (a Authority) Renew(current Files, s Subject, now time.Time) (Files, error) {
	pair, err := current.pair()
	if err != nil || !bytes.Equal(current[CAFile], a.trusted) || pair.Leaf.CheckSignatureFrom(a.certificate) != nil {
		return a.Issue(s, now)
	}
	have, want := pair.Leaf, templateOf(s, now)
	hasHosts := slices.Equal(have.DNSNames, want.DNSNames) && slices.EqualFunc(have.IPAddresses, want.IPAddresses, net.IP.Equal)
	if have.Subject.CommonName != s.Name || !hasHosts || have.NotAfter.Sub(now) < s.Lifetime/2 {
		return a.Issue(s, now)
	}
	return current, nil
}

func (a Authority) sign(template *x509.Certificate, key *ecdsa.PrivateKey) (Files, error) {
	certificate, err := x509.CreateCertificate(rand.Reader, template, a.certificate, key.Public(), a.key)
	if err != nil {
		return nil, fmt.Errorf("issue a certificate to %s: %w", template.Subject.CommonName, err)
	}
	private, err := x509.MarshalPKCS8PrivateKey(key)
	return Files{CertFile: encode("CERTIFICATE", certificate), KeyFile: encode("PRIVATE KEY", private)}, err
}

func templateOf(s Subject, now time.Time) *x509.Certificate {
	const clockSkew = time.Hour
	c := &x509.Certificate{
		Subject: pkix.Name{CommonName: s.Name}, NotBefore: now.Add(-clockSkew), NotAfter: now.Add(s.Lifetime),
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	}
	if len(s.Hosts) > 0 {
		c.ExtKeyUsage = append(c.ExtKeyUsage, x509.ExtKeyUsageServerAuth)
	}
	for _, host := range s.Hosts {
		if address := net.ParseIP(host); address != nil {
			c.IPAddresses = append(c.IPAddresses, address)
		} else {
			c.DNSNames = append(c.DNSNames, host)
		}
	}
	return c
}

func encode(kind string, der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})
}

func (f Files) pair() (tls.Certificate, error) { return tls.X509KeyPair(f[CertFile], f[KeyFile]) }

// CommonName returns the common name of the certificate, or "" if it or its key is missing or invalid.
func (f Files) CommonName() string {
	pair, err := f.pair()
	if err != nil {
		return ""
	}
	return pair.Leaf.Subject.CommonName
}

// NameOf returns the common name of a certificate that this authority recognizes, or "".
func (a Authority) NameOf(f Files) string {
	if leaf := a.Recognize(f); leaf != nil {
		return leaf.Subject.CommonName
	}
	return ""
}

// Recognize returns the certificate in the files if they also have its key, and a trusted CA has issued it. It may have expired.
func (a Authority) Recognize(f Files) *x509.Certificate {
	pair, err := f.pair()
	if err != nil {
		return nil
	}
	for block, rest := pem.Decode(a.trusted); block != nil; block, rest = pem.Decode(rest) {
		if ca, err := x509.ParseCertificate(block.Bytes); err == nil && pair.Leaf.CheckSignatureFrom(ca) == nil {
			return pair.Leaf
		}
	}
	return nil
}

// ClientTLS returns the configuration of a client with these files.
func (f Files) ClientTLS() (*tls.Config, error) {
	pair, err := f.pair()
	if err != nil {
		return nil, err
	}
	trusted := x509.NewCertPool()
	trusted.AppendCertsFromPEM(f[CAFile])
	return &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: trusted, Certificates: []tls.Certificate{pair}}, nil
}
