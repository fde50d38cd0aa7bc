package chain

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"syscall"
	"testing"

	"github.com/spokedns/spokedns/webhook/backend"
)

func TestKindOf(t *testing.T) {
	t.Parallel()
	const aboutRecord, aboutRequest = true, false
	status := func(n int) error { return fmt.Errorf("ask: %w", &statusError{status: n, want: 200}) }
	for _, c := range []struct {
		err           error
		kind          backend.Kind
		isAboutRecord bool // may concern a single record
	}{
		{status(200), backend.Temporary, aboutRequest},
		{status(301), backend.Rejected, aboutRequest},
		{status(400), backend.Rejected, aboutRecord},
		{status(401), backend.Denied, aboutRequest},
		{status(403), backend.Denied, aboutRequest},
		{status(404), backend.Rejected, aboutRequest},
		{status(408), backend.Temporary, aboutRequest},
		{status(409), backend.Rejected, aboutRecord},
		{status(413), backend.Rejected, aboutRecord},
		{status(415), backend.Rejected, aboutRequest},
		{status(422), backend.Rejected, aboutRecord},
		{status(429), backend.Temporary, aboutRequest},
		{status(500), backend.Temporary, aboutRecord},
		{status(501), backend.Temporary, aboutRequest},
		{status(502), backend.Temporary, aboutRequest},
		{status(503), backend.Temporary, aboutRecord},
		{status(504), backend.Temporary, aboutRequest},
		{status(507), backend.Temporary, aboutRecord},
		{status(599), backend.Temporary, aboutRequest},
		{&protocolError{errors.New("nginx")}, backend.Rejected, aboutRequest},
		{io.ErrUnexpectedEOF, backend.Temporary, aboutRequest},
		{syscall.ECONNREFUSED, backend.Temporary, aboutRequest},
		{context.DeadlineExceeded, backend.Temporary, aboutRequest},
		{timeoutError(5), backend.Temporary, aboutRequest},
		{&tls.CertificateVerificationError{Err: x509.UnknownAuthorityError{}}, backend.Denied, aboutRequest},
		{&net.OpError{Op: "remote error", Err: errors.New("tls: certificate required")}, backend.Denied, aboutRequest},
		{&net.OpError{Op: "remote error", Err: errors.New("tls: handshake failure")}, backend.Temporary, aboutRequest},
	} {
		if kind, isAboutRecord := kindOf(c.err), concernsRecord(c.err); kind != c.kind || isAboutRecord != c.isAboutRecord {
			t.Errorf("%v: %s, about one record %v; want %s, %v", c.err, kind, isAboutRecord, c.kind, c.isAboutRecord)
		}
	}
}

// external-dns's own providers only log the reason.
func TestAnErrorWithoutAReasonPointsToTheProvidersLog(t *testing.T) {
	for want, e := range map[string]statusError{
		"the provider answers 500 Internal Server Error: the reason is in the log of its container, provider-pdns": {
			status: 500, provider: "pdns",
		},
		"the provider answers 500 Internal Server Error: quota": {
			status: 500, provider: "pdns", text: "quota",
		},
		"the provider answers 500 Internal Server Error: the reason is in its log": {status: 500},
	} {
		if got := e.Error(); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
