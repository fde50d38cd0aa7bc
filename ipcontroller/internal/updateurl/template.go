package updateurl

import (
	"crypto/hmac"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"strings"
	"unicode"

	corev1 "k8s.io/api/core/v1"

	"github.com/spokedns/spokedns/internal/textfile"
)

// template is a request whose placeholders have not been replaced yet.
type template struct {
	url         string
	post        string
	login       *url.Userinfo  // nil if the Secret has none beside the URL
	trust       *x509.CertPool // nil: the system's certificate authorities
	fingerprint string         // changes with the request, and reveals nothing about it
}

// newTemplate reads the keys url, username, password and ca.crt of a Secret. Its errors name the key, but never its value.
func newTemplate(secret *corev1.Secret, post string) (template, error) {
	value := func(key string) string { return strings.TrimSpace(string(textfile.Decode(secret.Data[key]))) }
	username, password, ca := value("username"), value("password"), value("ca.crt")

	// A browser encodes the braces when a URL is copied from it.
	encoded := strings.NewReplacer("%7Bipv4%7D", placeholder4, "%7Bipv6%7D", placeholder6)
	t := template{url: encoded.Replace(value("url")), post: post}
	if err := checkURL(t.url); err != nil {
		return template{}, fmt.Errorf("key url: %w", err)
	}
	if username != "" || password != "" {
		t.login = url.UserPassword(username, password)
	}
	if ca != "" {
		if t.trust = x509.NewCertPool(); !t.trust.AppendCertsFromPEM([]byte(ca)) {
			return template{}, errors.New("key ca.crt: must contain certificates in PEM")
		}
	}

	// With a plain hash, a reader of the ConfigMap could try passwords. The UID is random, and is not stored there.
	mac := hmac.New(sha256.New, []byte(secret.UID))
	_, _ = fmt.Fprintf(mac, "%q", []string{t.url, post, username, password, ca}) // a hash accepts every write
	t.fingerprint = hex.EncodeToString(mac.Sum(nil)[:8])
	return t, nil
}

// placeholderOfRouter matches <ipaddr>, and whole values such as %IP%, [IP] and __MYIP__.
const placeholderOfRouter = `<\w+>|=(%\w+%|\[[A-Z]\w*\]|__[A-Z]\w*__)(&|,|$)`

// checkURL returns an error unless a text is a URL whose placeholders can be replaced.
func checkURL(text string) error {
	u, err := url.Parse(text) // its error is not returned, because it quotes the URL
	switch {
	case text == "":
		return errors.New("is missing: must be the URL to call")
	case strings.ContainsFunc(text, unicode.IsSpace):
		return errors.New("must be one URL on one line, with %20 for each space")
	case err != nil || strings.Contains(text, "#"):
		return errors.New("must be a valid URL without #; put a login with special characters into the keys username and password")
	case u.Scheme != "https" && u.Scheme != "http", u.Hostname() == "":
		return errors.New("must start with https:// or http://, and a host")
	case unknownPlaceholder(text) != "" || regexp.MustCompile(placeholderOfRouter).MatchString(text):
		return fmt.Errorf("must have no other placeholders than %s and %s", placeholder4, placeholder6)
	}
	return nil
}
