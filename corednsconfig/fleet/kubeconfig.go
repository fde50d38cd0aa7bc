package fleet

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/url"
	"strings"
	"time"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"github.com/spokedns/spokedns/internal/secret"
)

// Parse reads a kubeconfig from another author. It must contain everything it needs: a reference would be to a file or
// a program of this container, and could send this controller's own credentials to the author's server.
func Parse(raw []byte, now time.Time) (*rest.Config, *Unusable) {
	if len(bytes.TrimSpace(raw)) == 0 {
		return nil, &Unusable{NoKubeconfig, "the kubeconfig is empty"}
	}
	cfg, err := clientcmd.Load(raw)
	if err != nil {
		return nil, badKubeconfig("%s", firstLine(err))
	}

	context, ok := cfg.Contexts[cfg.CurrentContext]
	if !ok || context == nil {
		return nil, badKubeconfig("current-context: %q: must be the name of a context in the file", cfg.CurrentContext)
	}
	cluster, ok := cfg.Clusters[context.Cluster]
	if !ok || cluster == nil {
		return nil, badKubeconfig("contexts[%s].cluster: %q: must be the name of a cluster in the file", cfg.CurrentContext, context.Cluster)
	}
	user, ok := cfg.AuthInfos[context.AuthInfo]
	if !ok || user == nil {
		return nil, badKubeconfig("contexts[%s].user: %q: must be the name of a user in the file", cfg.CurrentContext, context.AuthInfo)
	}

	if problem := checkSafe(cluster, user, context); problem != nil {
		return nil, problem
	}
	if problem := checkComplete(cluster, user, context); problem != nil {
		return nil, problem
	}
	if problem := checkNotExpired(user, context.AuthInfo, now); problem != nil {
		return nil, problem
	}

	out, err := clientcmd.NewDefaultClientConfig(*cfg, nil).ClientConfig()
	if err != nil {
		return nil, badKubeconfig("%s", firstLine(err))
	}
	if _, err := rest.TLSConfigFor(out); err != nil { // reports invalid certificates
		return nil, badKubeconfig("%s", firstLine(err))
	}
	return out, nil
}

func badKubeconfig(format string, args ...any) *Unusable {
	return &Unusable{BadKubeconfig, "kubeconfig: " + fmt.Sprintf(format, args...)}
}

// firstLine returns the first line of an error, without possible secrets: parsers quote invalid input.
func firstLine(err error) string {
	line, _, _ := strings.Cut(err.Error(), "\n")
	const maxBytes = 200
	return secret.Clipped(line, maxBytes)
}

func checkSafe(c *clientcmdapi.Cluster, u *clientcmdapi.AuthInfo, context *clientcmdapi.Context) *Unusable {
	user := "users[" + context.AuthInfo + "]."
	cluster := "clusters[" + context.Cluster + "]."
	for _, field := range []struct {
		name, remedy string
		set          bool
	}{
		{user + "exec", "use a token or a client certificate, because corednsconfig runs no programs for authentication", u.Exec != nil},
		{user + "auth-provider", "use a token or a client certificate", u.AuthProvider != nil},
		{user + "tokenFile", "use the token itself", u.TokenFile != ""},
		{user + "client-certificate", "use client-certificate-data", u.ClientCertificate != ""},
		{user + "client-key", "use client-key-data", u.ClientKey != ""},
		{cluster + "certificate-authority", "use certificate-authority-data", c.CertificateAuthority != ""},
		{
			cluster + "insecure-skip-tls-verify",
			"use certificate-authority-data, because otherwise anyone could receive the credentials",
			c.InsecureSkipTLSVerify,
		},
	} {
		if field.set {
			return &Unusable{Unsafe, "kubeconfig: " + field.name + " is set: " + field.remedy}
		}
	}
	return nil
}

func checkComplete(c *clientcmdapi.Cluster, u *clientcmdapi.AuthInfo, context *clientcmdapi.Context) *Unusable {
	server, err := url.Parse(c.Server)
	if err != nil || server.Scheme != "https" || server.Hostname() == "" {
		return badKubeconfig("clusters[%s].server: %q: must be the URL of an API server, https://host:port",
			context.Cluster, secret.Shown("server", c.Server))
	}
	hasCertificate := len(u.ClientCertificateData) > 0
	hasKey := len(u.ClientKeyData) > 0
	if hasCertificate != hasKey { // only one of the two
		return badKubeconfig("users[%s]: client-certificate-data and client-key-data: must be set together", context.AuthInfo)
	}
	if !hasCertificate && u.Token == "" && u.Username == "" {
		return badKubeconfig("users[%s]: must have a token or a client certificate", context.AuthInfo)
	}
	return nil
}

func checkNotExpired(u *clientcmdapi.AuthInfo, name string, now time.Time) *Unusable {
	if len(u.ClientCertificateData) > 0 {
		pair, err := tls.X509KeyPair(u.ClientCertificateData, u.ClientKeyData)
		if err != nil {
			return badKubeconfig("users[%s].client-certificate-data: %s", name, firstLine(err))
		}
		if now.After(pair.Leaf.NotAfter) {
			return &Unusable{
				Expired,
				fmt.Sprintf("kubeconfig: users[%s].client-certificate-data was valid until %s", name, pair.Leaf.NotAfter.UTC().Format(time.RFC3339)),
			}
		}
	}
	if end, ok := tokenEnd(u.Token); ok && now.After(end) {
		return &Unusable{Expired, fmt.Sprintf("kubeconfig: users[%s].token was valid until %s", name, end.UTC().Format(time.RFC3339))}
	}
	return nil
}

// CertificateEnd returns when the client certificate in cfg expires; false without one. Tokens are ignored, because
// short-lived ones are renewed automatically.
func CertificateEnd(cfg *rest.Config) (time.Time, bool) {
	if cfg == nil {
		return time.Time{}, false
	}
	block, _ := pem.Decode(cfg.CertData)
	if block == nil {
		return time.Time{}, false
	}
	leaf, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		return time.Time{}, false
	}
	return leaf.NotAfter, true
}

// tokenEnd returns when a JWT expires (RFC 7519 §4.1.4), for example the token of a service account.
func tokenEnd(token string) (time.Time, bool) {
	parts := strings.Split(token, ".")
	if len(parts) != 3 { // header.payload.signature
		return time.Time{}, false
	}
	payload, err := base64.RawURLEncoding.DecodeString(parts[1])
	if err != nil {
		return time.Time{}, false
	}
	var claims struct {
		Exp *float64 `json:"exp"`
	}
	if json.Unmarshal(payload, &claims) != nil || claims.Exp == nil {
		return time.Time{}, false
	}
	const furthest = 253402300799 // 9999-12-31
	seconds := max(*claims.Exp, 0)
	seconds = min(seconds, furthest)
	return time.Unix(int64(seconds), 0), true
}
