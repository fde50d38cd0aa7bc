package zones

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
)

// Timeouts and an expired certificate alternate, a second apart. They are one outage, which begins with the first timeout. The certificate
// is its reason, and is logged only once.
func TestAnInvalidCertificateBecomesTheReasonOfAnOutage(t *testing.T) {
	var (
		o      outages
		logged strings.Builder
	)
	log := slog.New(slog.NewTextHandler(&logged, nil))
	zone := ViewZone{View: &View{}, Zone: "example.org"}
	expired := &tls.CertificateVerificationError{Err: x509.CertificateInvalidError{Reason: x509.Expired}}
	for second, cause := range []error{context.DeadlineExceeded, expired, context.DeadlineExceeded, expired} {
		err := &backend.Error{Kind: backend.Temporary, Err: &backend.Unreachable{Server: "etcd", Err: cause}}
		o.note(t.Context(), log, zone, err, time.Unix(int64(second), 0))
	}

	if strings.Count(logged.String(), "has expired") != 1 {
		t.Errorf("want the certificate once in the log:\n%s", &logged)
	}
	since, why := o.reasonFor(zone)
	if !strings.HasSuffix(since, Stamp(time.Unix(0, 0))) || why != expired.Error() {
		t.Errorf("the zone is %s: %s", since, why)
	}
}
