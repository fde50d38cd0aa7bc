package zones

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/keyfile"
	"github.com/spokedns/spokedns/zonecontroller/nameserver/rndc"
)

// Every BIND accepts the new key before the old one is removed. As in a pod, the included file lags behind the Secret.
func TestOldControlKeyIsRotated(t *testing.T) {
	s := newFixture(t)
	old := keyfile.Key{Name: "rndc", Algorithm: "hmac-sha256", Secret: "c3Bva2VkbnMgc3Bva2VkbnMgc3Bva2VkbnMgc3Bva2U="}
	versions, err := stack.BINDVersions(s.ctx)
	s.must(err)

	var servers []*stack.BIND
	for i, version := range versions {
		servers = append(servers, s.primaryWithOverdueKey(fmt.Sprintf("bind%d", i), version, old))
	}

	for i, b := range servers {
		secretName := client.ObjectKey{Namespace: s.ns, Name: fmt.Sprintf("bind%d-rndc", i)}
		s.must(stack.Eventually(s.ctx, waitTimeout, func(ctx context.Context) error {
			return checkKeyIsRotated(ctx, b, secretName, old)
		}))
	}

	s.create(s.dnszone("zone", s.zone), s.dnsrecord("www", "zone", "A", "192.0.2.1"))
	s.awaitAnswer("www."+s.zone, "A", []string{"192.0.2.1"}, servers...)
	var o v1alpha1.DNSServer
	o.Namespace, o.Name = s.ns, "bind0"
	s.awaitCondition(&o, v1alpha1.KeyCurrent, "True KeyInTime")
}

// primaryWithOverdueKey starts a BIND whose control channel is configured by a file that follows the Secret NAME-rndc. The key in that
// Secret is two hours old, and the DNSServer requests its rotation after one hour.
func (s *fixture) primaryWithOverdueKey(name string, version stack.BINDVersion, old keyfile.Key) *stack.BIND {
	file := filepath.Join(s.TempDir(), "control.conf")
	port, err := stack.FreePort()
	s.must(err)
	control := fmt.Sprintf("127.0.0.1:%d", port)
	controlConf := old.Statement() + fmt.Sprintf("controls { inet 127.0.0.1 port %d allow { 127.0.0.1; } keys { \"rndc\"; }; };\n", port)
	s.must(os.WriteFile(file, []byte(controlConf), 0o600))
	b, err := s.st.BIND(s.ctx, stack.BINDConfig{Name: name, Version: version, Statements: fmt.Sprintf("include %q;\n", file)})
	s.must(err)
	b.Control = control

	s.secret(name, b.Key)
	twoHoursAgo := time.Now().Add(-2 * time.Hour)
	secret := &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{
			Namespace:   s.ns,
			Name:        name + "-rndc",
			Annotations: map[string]string{v1alpha1.Group + "/key-since": twoHoursAgo.Format(time.RFC3339)},
		},
		StringData: map[string]string{"key": old.Statement(), "control.conf": controlConf},
	}
	s.create(secret)
	s.allowKeyRotation()
	go syncSecretFile(s.ctx, secret, file)

	o := s.server(name, v1alpha1.Primary, b.Addr)
	o.Spec.TSIG = &v1alpha1.SecretReference{Name: name}
	o.Spec.Control = &v1alpha1.Control{RNDC: &v1alpha1.RNDC{
		Address:     control,
		Key:         v1alpha1.SecretReference{Name: secret.Name},
		RotateAfter: &metav1.Duration{Duration: time.Hour},
	}}
	s.create(o)
	return b
}

// allowKeyRotation gives the controller the permission to change the Secrets of both servers.
func (s *fixture) allowKeyRotation() {
	out, err := exec.CommandContext(s.ctx, shared.program, "rights", "--namespace="+controllerNamespace,
		"--server-namespace="+s.ns, "--rotated-secret=bind0-rndc", "--rotated-secret=bind1-rndc").Output()
	s.must(err)
	s.must(shared.api.ApplyYAML(s.ctx, string(out)))
}

// checkKeyIsRotated returns an error unless the Secret has a new key, which the server accepts instead of the old one.
func checkKeyIsRotated(ctx context.Context, b *stack.BIND, secretName client.ObjectKey, old keyfile.Key) error {
	var secret corev1.Secret
	if err := shared.client.Get(ctx, secretName, &secret); err != nil {
		return err
	}
	current, err := keyfile.Parse(secret.Data)
	if err != nil {
		return err
	}
	const entriesAfterRotation = 2 // key and control.conf
	if current.Name == old.Name || len(secret.Data) != entriesAfterRotation {
		return fmt.Errorf("the key is %s, and there are %d entries", current.Name, len(secret.Data))
	}
	if err := rndcStatus(ctx, b, current); err != nil {
		return err
	}
	if err := rndcStatus(ctx, b, old); !errors.As(err, new(*rndc.Denied)) {
		return fmt.Errorf("the old key: %w, want it denied", err)
	}
	return nil
}

// rndcStatus sends the status command with this key.
func rndcStatus(ctx context.Context, b *stack.BIND, key keyfile.Key) error {
	c, err := rndc.New(rndc.Config{Addr: b.Control, Key: key})
	if err == nil {
		_, err = c.Status(ctx)
	}
	return err
}

// syncSecretFile keeps copying control.conf from a Secret to a file, with a delay like the kubelet's.
func syncSecretFile(ctx context.Context, secret *corev1.Secret, file string) {
	for ctx.Err() == nil {
		var current corev1.Secret
		err := shared.client.Get(ctx, client.ObjectKeyFromObject(secret), &current)
		select { // the delay comes after the read, so that the file gets outdated content
		case <-ctx.Done():
		case <-time.After(2 * time.Second):
		}
		if err != nil {
			continue
		}
		if err := os.WriteFile(file+".new", current.Data["control.conf"], 0o600); err == nil {
			_ = os.Rename(file+".new", file)
		}
	}
}
