// Package pki issues certificates for the servers and clients of tests.
package pki

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"time"
)

// Authority signs the certificates of servers and clients. It uses ECDSA keys, because they are fast to generate.
type Authority struct {
	PEM      []byte // its certificate
	cert     *x509.Certificate
	key      *ecdsa.PrivateKey
	lifetime time.Duration
}

// Subject is the holder of a certificate. Kubernetes uses Name as the user's name, and Groups as the user's groups.
type Subject struct {
	Name   string
	Groups []string
	Hosts  []string // host names and IP addresses of a server
}

// Pair is a certificate with its private key, both PEM.
type Pair struct{ Cert, Key []byte }

// Write stores the pair as cert.pem and key.pem in a folder.
func (p Pair) Write(folder string) error {
	return errors.Join(
		os.WriteFile(filepath.Join(folder, "cert.pem"), p.Cert, 0o600), os.WriteFile(filepath.Join(folder, "key.pem"), p.Key, 0o600),
	)
}

// PerTest is a lifetime of certificates that is long enough for any test, and causes no warning of their expiry.
const PerTest = 30 * 24 * time.Hour

// New creates an authority whose certificates have the given lifetime.
func New(name string, lifetime time.Duration) (*Authority, error) {
	key, err := newKey()
	if err != nil {
		return nil, err
	}
	a := &Authority{key: key, lifetime: lifetime}
	template := a.certificate(Subject{Name: name})
	template.IsCA, template.BasicConstraintsValid = true, true
	template.KeyUsage = x509.KeyUsageCertSign | x509.KeyUsageDigitalSignature
	der, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	if err != nil {
		return nil, err
	}
	a.PEM = encode("CERTIFICATE", der)
	a.cert, err = x509.ParseCertificate(der)
	return a, err
}

// Key returns the authority's private key in PEM format.
func (a *Authority) Key() ([]byte, error) { return encodeKey(a.key) }

// Issue returns a new certificate that is valid for both server and client authentication.
func (a *Authority) Issue(s Subject) (Pair, error) {
	key, err := newKey()
	if err != nil {
		return Pair{}, err
	}
	template := a.certificate(s)
	template.KeyUsage = x509.KeyUsageDigitalSignature
	template.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth, x509.ExtKeyUsageServerAuth}
	der, err := x509.CreateCertificate(rand.Reader, template, a.cert, &key.PublicKey, a.key)
	if err != nil {
		return Pair{}, err
	}
	keyPEM, err := encodeKey(key)
	return Pair{Cert: encode("CERTIFICATE", der), Key: keyPEM}, err
}

func (a *Authority) certificate(s Subject) *x509.Certificate {
	now := time.Now()
	c := &x509.Certificate{
		SerialNumber: big.NewInt(now.UnixNano()),
		Subject:      pkix.Name{CommonName: s.Name, Organization: s.Groups},
		NotBefore:    now.Add(-time.Minute),
		NotAfter:     now.Add(a.lifetime),
	}
	for _, host := range s.Hosts {
		if ip := net.ParseIP(host); ip != nil {
			c.IPAddresses = append(c.IPAddresses, ip)
		} else {
			c.DNSNames = append(c.DNSNames, host)
		}
	}
	return c
}

// Keys generates a key pair in PEM format, with which Kubernetes signs and verifies the tokens of service accounts.
func Keys() (signing, public []byte, err error) {
	key, err := newKey()
	if err != nil {
		return nil, nil, err
	}
	der, err := x509.MarshalPKIXPublicKey(&key.PublicKey)
	if err != nil {
		return nil, nil, err
	}
	signing, err = encodeKey(key)
	return signing, encode("PUBLIC KEY", der), err
}

func newKey() (*ecdsa.PrivateKey, error) { return ecdsa.GenerateKey(elliptic.P256(), rand.Reader) }

func encodeKey(key *ecdsa.PrivateKey) ([]byte, error) {
	der, err := x509.MarshalPKCS8PrivateKey(key)
	return encode("PRIVATE KEY", der), err
}

func encode(kind string, der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})
}
