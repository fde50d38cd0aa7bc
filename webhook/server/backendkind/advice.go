package backendkind

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"regexp"
	"strings"

	"github.com/spokedns/spokedns/internal/dnsname"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
	"github.com/spokedns/spokedns/webhook/config"
)

// Cause is why a request to a DNS service has failed, as far as that decides what users have to do.
type Cause int

// The causes.
const (
	UnknownCause      Cause = iota
	NoResponse              // the request or its response is lost
	NotListening            // the host refuses the connection
	UnknownHost             // the name of the service does not resolve
	ServerCertificate       // the webhook does not trust the service
	ClientCertificate       // the service rejects the TLS connection
	UnreadableFile          // the file with a credential cannot be read
	WrongClock
	UnknownKey  // the server has no TSIG key with this name and algorithm
	WrongSecret // the server has the TSIG key, but with another secret
	Throttled
	ServiceFailed // the service responds with an error of its own
	NoPermission
	NoZone
	InvalidRecord
	ChangedByOthers
)

// CauseOf returns the cause of the first failure in an error of a backend. It also reads the text, because some SDKs return nothing else,
// and neither does the report of a running webhook.
func CauseOf(err error) Cause {
	if err == nil {
		return UnknownCause
	}
	first := backend.Errors(err)[0]
	says := func(pattern string) bool { return regexp.MustCompile(pattern).MatchString(first.Err.Error()) }
	switch {
	case first.Kind == backend.Conflict:
		return ChangedByOthers
	case says(`x509: `):
		return ServerCertificate
	case says(`remote error: tls: `):
		return ClientCertificate
	case says(`the clocks .*differ|RequestExpired|Signature (expired|not yet current)`):
		return WrongClock
	case says(`\(BADKEY\)`):
		return UnknownKey
	case says(`\(BADSIG\)`):
		return WrongSecret
	case first.Kind == backend.Denied && says(`open \S+: (no such file|permission denied)`):
		return UnreadableFile
	case first.Kind == backend.Denied:
		return NoPermission
	case first.Kind == backend.Rejected && first.Key != backend.Key{}:
		return InvalidRecord
	case first.Kind == backend.Rejected, says(`\(404 notFound\)`): // clouddns searches a deleted zone again, so its error is temporary
		return NoZone
	case says(`\bthrottled\b|429 Too Many Requests`):
		return Throttled
	case says(`\(SERVFAIL\)|\b5\d\d [A-Z]|\(5\d\d[ )]|InternalFailure|InternalError|ServiceUnavailable`):
		return ServiceFailed
	case says(`no such host`):
		return UnknownHost
	case says(`connection refused|dial unix`):
		return NotListening
	case isLost(first), says(`no (answer|response|connection)|timeout|deadline exceeded|dial (tcp|udp)`):
		return NoResponse
	}
	return UnknownCause
}

// isLost reports whether an error is one of the connection.
func isLost(err error) bool {
	return errors.As(err, new(*backend.Unreachable)) || errors.As(err, new(net.Error)) ||
		errors.Is(err, context.DeadlineExceeded) || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
}

// Advice returns what users can do about an error of a view's backend. unreadable is the zone that cannot be read, or "".
func Advice(v config.View, unreadable string, err error) string {
	cause, page := CauseOf(err), v.Backend.Kind
	if page == "chain" {
		page = "services"
	}
	advice := adviceForBackend(v, cause)
	if advice == "" {
		advice = generalAdvice(cause)
	}
	advice += " (docs/backends/" + page + ".md)"

	// BIND responds to a transfer of a zone that it lacks with NOTAUTH, and other servers with REFUSED.
	mayLackZone := cause == NoZone || cause == NoPermission && strings.Contains(err.Error(), "does not have zone")
	if parent := dnsname.Parent(unreadable); mayLackZone && strings.Contains(parent, ".") {
		advice += fmt.Sprintf(". If %s is only a subdomain, put its zone into zones, such as %s, and set domainFilter: {include: [%[1]s]} %[3]s",
			unreadable, parent, v.Where())
	}
	return advice
}

// adviceForBackend returns the advice that only applies to the backend of a view, or "".
func adviceForBackend(v config.View, cause Cause) string {
	if c, ok := v.Backend.Settings.(*rfc2136.Config); ok {
		return adviceForNameServer(c, cause)
	}
	if v.Backend.Kind != "chain" {
		return ""
	}
	other := "the provider"
	if provider := ProviderOf(v.Backend.Settings); provider != "" {
		other = "container provider-" + provider
	} else if UsesSidecar(v.Backend.Settings) {
		other = "the provider's container"
	}
	switch {
	case cause == ServiceFailed: // the protocol has no status for an error of the provider's own service
		return "read the log of " + other + ", which has the response of its DNS service. " +
			"The usual cause is a token or other credential that is wrong, has expired, or lacks a permission for the zone"
	case UsesSidecar(v.Backend.Settings) && (cause == NotListening || cause == NoResponse): // no firewall is between the two containers
		return "read the log of " + other + ", and check whether it runs, and can reach its DNS service"
	case cause == NoZone:
		return "check the url, that the zone exists, and that the domain filter of " + other + " includes it"
	}
	return ""
}

// adviceForNameServer is adviceForBackend for the backend rfc2136.
func adviceForNameServer(c *rfc2136.Config, cause Cause) string {
	switch {
	case cause == ServiceFailed:
		return "read the server's log. It may have failed to load the zone, or to write its journal"
	case cause == NoZone:
		return "check that the zone exists on that server, and that the server is its primary"
	case c.GSSTSIG.Enabled && (cause == NoPermission || cause == UnknownKey || cause == WrongSecret):
		return "check the credentials in gssTSIG, and that the server has the zone, and allows this user updates and transfers"
	case cause == UnknownKey:
		return "set tsig.name and tsig.algorithm to those of the key on the server. If both are the same there, let the server load the key"
	case cause == WrongSecret:
		return "give the webhook the secret that the server has for key " + c.TSIG.Name + ". If that was just replaced, let the server load it"
	case cause == NoPermission && c.TSIG.Name == "":
		return "set tsig, or allow updates and transfers of the zone from the webhook's address"
	case cause == NoPermission:
		return "check that the server is a primary of the zone, and allow key " + c.TSIG.Name + " updates, transfers and queries there. " +
			"In BIND, these are allow-update or update-policy, allow-transfer and allow-query"
	}
	return ""
}

// generalAdvice returns the advice that applies to all backends.
func generalAdvice(cause Cause) string {
	switch cause {
	case NoResponse:
		return "check the address of the service, whether it runs, and firewalls and network policies"
	case NotListening:
		return "check the address and the port of the service, and whether it runs"
	case UnknownHost:
		return "check the host name of the service, and that the cluster's DNS resolves it"
	case ServerCertificate:
		return "check that the certificate of the service is valid, and for this host name. If a private CA or a proxy has issued it, " +
			"let the webhook trust that CA"
	case ClientCertificate:
		return "check that the service accepts the webhook's client certificate in tls.certFile, and that it has not expired"
	case UnreadableFile:
		return "check the path of that file, and that its Secret exists and has an entry with the file's name"
	case WrongClock:
		return "synchronize the clocks of the server and of the webhook's node"
	case Throttled:
		return "the service limits the requests. If that lasts, raise the backend's cache, or find the other clients that use the same quota"
	case ServiceFailed:
		return "the service responds with an error of its own, so check its status. The webhook keeps trying"
	case NoPermission:
		return "check the server and the credentials, and grant them the permissions for this zone"
	case NoZone:
		return "check that the zone exists, and that the settings name its server, subscription or project"
	case InvalidRecord:
		return "the service does not accept this record, so check its limits for names and records"
	case ChangedByOthers:
		return "unless another doctor is running, two views write to one zone, so internal records may be public: check their keys"
	}
	return "correct what the message names, or look for the cause in the log of the service"
}
