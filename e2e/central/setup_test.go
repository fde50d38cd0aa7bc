package central_test

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/corednsconfig/central"
	"github.com/spokedns/spokedns/corednsconfig/etcdclient"
	"github.com/spokedns/spokedns/e2e/stack"
)

func TestSetupNamesAnInvalidCertificate(t *testing.T) {
	t.Parallel()
	c := &centralDNS{T: t, Stack: stack.ForTest(t)}
	etcd, err := c.Etcd(t.Context(), stack.EtcdConfig{TLS: true, NoSync: true})
	c.must(err)
	options := central.SetupOptions{
		Config: filepath.Join(c.Dir, "central.yaml"), Timeout: time.Second,
		Options: etcdclient.Options{Endpoints: []string{etcd.Endpoint}, CertFile: etcd.CertFile, KeyFile: etcd.KeyFile},
	}
	c.must(os.WriteFile(options.Config, []byte(documented(t, "yaml")), 0o600))
	c.must(stack.Eventually(t.Context(), waitTimeout, func(ctx context.Context) error {
		if got := fmt.Sprint(central.Setup(ctx, options, io.Discard)); !strings.Contains(got, "certificate signed by unknown authority") {
			return fmt.Errorf("the error does not name the certificate: %s", got)
		}
		return nil
	}))
}
