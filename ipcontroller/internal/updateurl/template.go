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
	"time"
	"unicode"

	corev1 "k8s.io/api/core/v1"

	"github.com/spokedns/spokedns/internal/textfile"
)

// template is a request whose placeholders have not been replaced yet.
type template struct {
	url         string
	post        string
	service     service
	success     string         // a text that only the response to an accepted call has; empty: the service's answers decide
	refresh     time.Duration  // after which an unchanged address is sent again; 0: never
	login       *url.Userinfo  // nil if the Secret has none beside the URL
	trust       *x509.CertPool // nil: the system's certificate authorities
	fingerprint string         // changes with the request, and reveals nothing about it
}

// newTemplate reads the keys url, username, password, ca.crt and success of a Secret. Its errors name the key, but never its value.
func newTemplate(secret *corev1.Secret, target Target) (template, error) {
	value := func(key string) string { return strings.TrimSpace(string(textfile.Decode(secret.Data[key]))) }
	username, password, ca := value("username"), value("password"), value("ca.crt")

	// A browser encodes the braces when a URL is copied from it.
	encoded := strings.NewReplacer("%7Bipv4%7D", placeholder4, "%7Bipv6%7D", placeholder6)
	written := encoded.Replace(value("url"))
	t := template{url: written, post: target.Post, success: value("success")}
	if base, query, found := strings.Cut(written, "?"); found { // a fragment is never sent, so # can only be part of a password
		t.url = base + "?" + strings.NewReplacer("#", "%23", "}%2C{", "},{").Replace(query)
	}
	u, err := parseURL(t.url)
	if err != nil {
		return template{}, fmt.Errorf("key url: %w", err)
	}
	t.service = serviceOf(u, t.post)
	t.url, t.refresh = t.service.adapt(t.url, password), t.service.refreshWith(target.Refresh)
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
	_, _ = fmt.Fprintf(mac, "%q%s", []string{written, t.post, username, password, ca}, t.success) // a hash accepts every write
	t.fingerprint = hex.EncodeToString(mac.Sum(nil)[:8])
	return t, nil
}

// refreshWith returns after what time an unchanged address is sent again, given the user's setting.
func (s service) refreshWith(setting time.Duration) time.Duration {
	switch setting {
	case 0:
		return s.refresh
	case Never:
		return 0
	}
	return max(setting, s.minRefresh)
}

// hasPlaceholderOfRouter reports whether a URL has <ipaddr>, or a whole value such as %IP%, [IP] or __MYIP__.
func hasPlaceholderOfRouter(text string) bool {
	return strings.ContainsAny(text, "<%[_") && regexp.MustCompile(`<\w+>|=(%\w+%|\[[A-Z]\w*\]|__[A-Z]\w*__)(&|,|$)`).MatchString(text)
}

// parseURL returns an error unless a text is a URL whose placeholders can be replaced.
func parseURL(text string) (*url.URL, error) {
	u, err := url.Parse(text) // its error is not returned, because it quotes the URL
	switch {
	case text == "":
		return nil, errors.New("is missing: must be the URL to call")
	case strings.ContainsFunc(text, unicode.IsSpace):
		return nil, errors.New("must be one URL on one line, with %20 for each space")
	case err != nil || strings.Contains(text, "#"):
		return nil, errors.New("must be a valid URL without #; put a login with special characters into the keys username and password")
	case u.Scheme != "https" && u.Scheme != "http", u.Hostname() == "":
		return nil, errors.New("must start with https:// or http://, and a host")
	case unknownPlaceholder(text) != "" || hasPlaceholderOfRouter(text):
		return nil, fmt.Errorf("must have no other placeholders than %s and %s", placeholder4, placeholder6)
	}
	return u, nil
}
