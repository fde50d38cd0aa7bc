package route53test

import (
	"crypto/hmac"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"net/http"
	"strings"
	"time"
)

// key is the access key of a user or of a session.
type key struct {
	secret, token string
	principal     string
	expires       time.Time // zero: never
}

// caller checks the signature of a request (AWS Signature Version 4) and returns the principal. mu is locked.
func (s *Server) caller(q request, service string) (string, *refusal) {
	fail := func(status int, code, message string) (string, *refusal) { return "", refused(status, code, message) }
	scheme, rest, _ := strings.Cut(q.http.Header.Get("Authorization"), " ")
	if scheme != "AWS4-HMAC-SHA256" { // Common Errors
		return fail(http.StatusForbidden, "MissingAuthenticationToken", "Missing Authentication Token")
	}

	params := map[string]string{}
	for part := range strings.SplitSeq(rest, ",") {
		name, value, _ := strings.Cut(strings.TrimSpace(part), "=")
		params[name] = value
	}
	credential := strings.Split(params["Credential"], "/")
	if len(credential) != 5 || credential[4] != "aws4_request" {
		return fail(http.StatusBadRequest, "IncompleteSignature", "Credential must have the form id/date/region/service/aws4_request")
	}
	keyID, scope := credential[0], credential[1:]
	signedService := credential[3]

	k := s.keys[keyID]
	switch {
	case k == nil:
		return fail(http.StatusForbidden, "InvalidClientTokenId", "The security token included in the request is invalid.")
	case signedService != service:
		return fail(http.StatusForbidden, "SignatureDoesNotMatch", "Credential should be scoped to correct service: '"+service+"'.")
	case k.token != q.http.Header.Get("X-Amz-Security-Token"):
		return fail(http.StatusForbidden, "InvalidClientTokenId", "The security token included in the request is invalid")
	case !k.expires.IsZero() && time.Now().After(k.expires):
		return fail(http.StatusForbidden, "ExpiredToken", "The security token included in the request is expired")
	}

	want := sign(q, k.secret, scope, strings.Split(params["SignedHeaders"], ";"))
	if subtle.ConstantTimeCompare([]byte(want), []byte(params["Signature"])) != 1 {
		return fail(http.StatusForbidden, "SignatureDoesNotMatch",
			"The request signature we calculated does not match the signature you provided. Check your AWS Secret Access Key and signing method.")
	}
	return k.principal, nil
}

// sign returns the valid signature of a request. scope consists of the date, the region, the service and "aws4_request".
func sign(q request, secret string, scope, headers []string) string {
	digest := sha256.Sum256([]byte(canonicalRequest(q, headers)))
	stringToSign := strings.Join([]string{
		"AWS4-HMAC-SHA256",
		q.http.Header.Get("X-Amz-Date"),
		strings.Join(scope, "/"),
		hex.EncodeToString(digest[:]),
	}, "\n")

	signingKey := []byte("AWS4" + secret)
	for _, part := range scope {
		signingKey = hmacSHA256(signingKey, part)
	}
	return hex.EncodeToString(hmacSHA256(signingKey, stringToSign))
}

func hmacSHA256(secret []byte, text string) []byte {
	h := hmac.New(sha256.New, secret)
	h.Write([]byte(text))
	return h.Sum(nil)
}

// canonicalRequest returns the text that a signature covers: the method, path, query, signed headers, their names, and a hash of the body.
func canonicalRequest(q request, headers []string) string {
	var canonical strings.Builder
	path := q.http.URL.EscapedPath()
	query := strings.ReplaceAll(q.http.URL.Query().Encode(), "+", "%20")
	canonical.WriteString(q.http.Method + "\n" + path + "\n" + query + "\n")
	for _, h := range headers {
		value := strings.Join(q.http.Header.Values(h), ",")
		switch h {
		case "host":
			value = q.http.Host
		case "content-length":
			value = q.http.Header.Get("Content-Length")
		}
		canonical.WriteString(h + ":" + strings.Join(strings.Fields(value), " ") + "\n")
	}
	body := sha256.Sum256(q.body)
	canonical.WriteString("\n" + strings.Join(headers, ";") + "\n" + hex.EncodeToString(body[:]))
	return canonical.String()
}
