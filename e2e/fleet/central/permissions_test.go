package central_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/spokedns/spokedns/corednsconfig/central"
	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/webhook/backend"
)

// A cluster's user can access only its own keys. CoreDNS's user can read all keys and write none.
func TestUsersReachTheirOwnKeysOnly(t *testing.T) {
	t.Parallel()
	c := newStore(t)
	c1 := c.client(c.landscape.ClusterRole("c1"), clusterPassword)
	reader := c.client(c.landscape.CoreDNSRole(), coreDNSPassword)
	put := func(client *clientv3.Client, key string) error {
		_, err := client.Put(t.Context(), key, `{"host":"192.0.2.1"}`)
		return err
	}
	get := func(client *clientv3.Client, key string, opts ...clientv3.OpOption) error {
		_, err := client.Get(t.Context(), key, opts...)
		return err
	}
	del := func(client *clientv3.Client, key string) error {
		_, err := client.Delete(t.Context(), key, clientv3.WithPrefix())
		return err
	}

	changed, err := central.Apply(t.Context(), c1, c.landscape, c.passwords())
	if !errors.Is(err, rpctypes.ErrPermissionDenied) || len(changed) > 0 {
		t.Errorf("c1 applies the permissions: %q, %v", changed, err)
	}

	const allowed, denied = true, false
	_, grantErr := c1.UserGrantRole(t.Context(), c.landscape.ClusterRole("c1"), "root")
	for _, tt := range []struct {
		what    string
		err     error
		allowed bool
	}{
		{"c1 writes its own", put(c1, "/skydns/example/lab/c1/www/x"), allowed},
		{"c1 reads all of its own", get(c1, "/skydns/example/lab/c1/", clientv3.WithPrefix()), allowed},
		{"c1 writes c2's", put(c1, "/skydns/example/lab/c2/www/x"), denied},
		{"c1 writes c10's", put(c1, "/skydns/example/lab/eu/c10/www/x"), denied},
		{"c1 writes the key that is its zone's path", put(c1, "/skydns/example/lab/c1"), denied},
		{"c1 writes what only begins like its path", put(c1, "/skydns/example/lab/c11/x"), denied},
		{"c1 writes the base domain's", put(c1, "/skydns/example/lab/dns/ns/ns1"), denied},
		{"c1 reads the landscape", get(c1, "/skydns/", clientv3.WithPrefix()), denied},
		{"c1 deletes the landscape", del(c1, "/skydns/"), denied},
		{"c1 grants itself a role", grantErr, denied},
		{"CoreDNS reads the landscape", get(reader, "/skydns/", clientv3.WithPrefix()), allowed},
		{"CoreDNS reads the key that is a zone's path", get(reader, "/skydns/example"), allowed},
		{"CoreDNS reads beside the landscape", get(reader, "/other/", clientv3.WithPrefix()), denied},
		{"CoreDNS writes", put(reader, "/skydns/example/lab/c1/www/x"), denied},
		{"CoreDNS deletes", del(reader, "/skydns/example/lab/c1/www/x"), denied},
	} {
		wronglyFails := tt.allowed && tt.err != nil
		lacksDenial := !tt.allowed && !errors.Is(tt.err, rpctypes.ErrPermissionDenied)
		if wronglyFails || lacksDenial {
			t.Errorf("%s: %v, want allowed: %t", tt.what, tt.err, tt.allowed)
		}
	}
}

// Apply is idempotent, and reverts manual changes, including passwords. A removed cluster loses access, and the others keep working.
func TestPermissionsConverge(t *testing.T) {
	t.Parallel()
	c := newStore(t)
	if authChanges, keys := c.apply(); len(authChanges)+len(keys) > 0 {
		t.Errorf("the second time it changed %q and %q", authChanges, keys)
	}

	ctx := t.Context()
	role := c.landscape.ClusterRole("c1")
	c2Backend := c.backend(t, "c2")
	c2Record := backend.RRset{Key: backend.Key{Name: "www.c2." + base, Type: "A"}, TTL: time.Minute, Values: []string{"192.0.2.2"}}
	c.must(c2Backend.Apply(ctx, "c2."+base, []backend.Change{{New: &c2Record}}))

	c.tamperWithC1()
	authChanges, keys := c.apply()
	for _, want := range []string{
		"revoked /skydns/ from role " + role, "granted /skydns/example/lab/c1/ to role " + role,
		"changed the password of user " + role, "revoked role root from user " + role,
	} {
		if !slices.Contains(authChanges, want) {
			t.Errorf("%q is missing from the changes %q", want, authChanges)
		}
	}
	if want := []string{"/skydns/example/lab/$", "/skydns/example/lab/dns/ns/ns7"}; !slices.Equal(keys, want) {
		t.Errorf("it wrote %q, want %q", keys, want)
	}

	// With its permissions restored, c1 can write until it is removed from the landscape.
	c1Backend := c.backend(t, "c1")
	c1Record := backend.RRset{Key: backend.Key{Name: "www.c1." + base, Type: "A"}, TTL: time.Minute, Values: []string{"192.0.2.1"}}
	c.must(c1Backend.Apply(ctx, "c1."+base, []backend.Change{{New: &c1Record}}))

	c.landscape.Clusters = c.landscape.Clusters[1:] // removes c1
	authChanges, _ = c.apply()
	if want := []string{"deleted user " + role, "deleted role " + role}; !slices.Equal(authChanges, want) {
		t.Errorf("without c1 it changed %q, want %q", authChanges, want)
	}
	if err := c1Backend.Apply(ctx, "c1."+base, []backend.Change{{Old: &c1Record}}); backend.KindOf(err) != backend.Denied {
		t.Errorf("a webhook of the removed cluster: %v, want to be denied", err)
	}
	c.must(stack.Eventually(ctx, waitTimeout, func(ctx context.Context) error {
		_, err := c2Backend.List(ctx, "c2."+base)
		return err
	}))
	c.must(c2Backend.Apply(ctx, "c2."+base, []backend.Change{{Old: &c2Record}}))
}

// tamperWithC1 makes manual changes in etcd. The cluster c1 gets access to all keys instead of its own, the role root, and another
// password. Two keys of the base zone are also written.
func (c *centralDNS) tamperWithC1() {
	c.Helper()
	ctx := c.Context()
	role := c.landscape.ClusterRole("c1") // also the name of the user

	// The range of a prefix that ends with "/" ends at "0", which is the next character.
	readWrite := clientv3.PermissionType(clientv3.PermReadWrite)
	_, err := c.root.RoleGrantPermission(ctx, role, "/skydns/", "/skydns0", readWrite)
	c.must(err)
	_, err = c.root.RoleRevokePermission(ctx, role, "/skydns/example/lab/c1/", "/skydns/example/lab/c10")
	c.must(err)
	_, err = c.root.UserGrantRole(ctx, role, "root")
	c.must(err)
	_, err = c.root.UserChangePassword(ctx, role, "stolen")
	c.must(err)

	c.put("/skydns/example/lab/$", "{}")                            // overwrites the key of the zone's apex
	c.put("/skydns/example/lab/dns/ns/ns7", `{"host":"192.0.2.7"}`) // adds a name server
}

// Setting up a new etcd is idempotent. Users that authenticate with a certificate cannot log in with a password.
func TestAuthenticationIsEnabledOnce(t *testing.T) {
	t.Parallel()
	s := stack.ForTest(t)
	e, err := s.Etcd(t.Context(), stack.EtcdConfig{TLS: true, NoSync: true})
	if err != nil {
		t.Fatal(err)
	}
	client, err := e.Client()
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()

	l := central.Landscape{Path: "/skydns", Zones: []string{base}, Clusters: []central.Cluster{{Name: "c1"}}}
	passwords := map[string]string{l.ClusterRole("c1"): clusterPassword}
	for range 2 { // Apply must be repeatable
		if _, err := central.Apply(t.Context(), client, l, passwords); err != nil {
			t.Fatal(err)
		}
	}
	if wasOff, err := central.Enable(t.Context(), client, rootPassword); err != nil || !wasOff {
		t.Fatalf("turn authentication on: %t, %v", wasOff, err)
	}

	root, err := e.ClientAs("root", rootPassword)
	if err != nil {
		t.Fatal(err)
	}
	defer root.Close()
	if wasOff, err := central.Enable(t.Context(), root, rootPassword); err != nil || wasOff {
		t.Fatalf("turn authentication on again: %t, %v", wasOff, err)
	}
	if changed, err := central.Apply(t.Context(), root, l, passwords); err != nil || len(changed) > 0 {
		t.Fatalf("the users once more: %q, %v", changed, err)
	}
	if _, err := e.ClientAs(l.CoreDNSRole(), "guess"); err == nil || !strings.Contains(err.Error(), "authentication failed") {
		t.Errorf("a user without a password logs in with one: %v", err)
	}
}

// etcd fixes at creation whether a user has a password, so Apply must replace the user. This also works while authentication is off.
func TestPasswordsCanBeAddedAndRemoved(t *testing.T) {
	t.Parallel()
	c := newStore(t)
	role := c.landscape.ClusterRole("c1")
	ctx := t.Context()
	checkLogin := func(wantSuccess bool) {
		t.Helper()
		client, err := c.etcd.ClientAs(role, clusterPassword)
		if err == nil {
			defer client.Close()
			_, err = client.Put(ctx, "/skydns/example/lab/c1/www/x", "{}")
		}
		if succeeded := err == nil; succeeded != wantSuccess {
			t.Errorf("%s logs in and writes with its password: %v, want success: %t", role, err, wantSuccess)
		}
	}

	for _, authOff := range []bool{false, true} {
		hadPassword := true
		// The password is kept, removed, left absent, added, and kept again.
		for _, hasPassword := range []bool{true, false, false, true, true} {
			if authOff {
				_, err := c.root.AuthDisable(ctx)
				c.must(err)
			}
			passwords := c.passwords()
			if !hasPassword {
				delete(passwords, role)
			}
			changed, err := central.Apply(ctx, c.root, c.landscape, passwords)
			c.must(err)

			var want []string
			// While authentication is off, Apply cannot detect whether the user had a password, so it reports no change.
			if !authOff && hasPassword != hadPassword {
				want = []string{replacedUserMessage(role, hasPassword)}
			}
			hadPassword = hasPassword
			if !slices.Equal(changed, want) {
				t.Errorf("it changed %q, want %q", changed, want)
			}

			_, err = central.Enable(ctx, c.root, rootPassword)
			c.must(err)
			checkLogin(hasPassword)
			if changed, err := central.Apply(ctx, c.root, c.landscape, passwords); err != nil || len(changed) > 0 {
				t.Errorf("the second time it changed %q: %v", changed, err)
			}
		}
	}

	// A nil map keeps all passwords unchanged.
	changed, err := central.Apply(ctx, c.root, c.landscape, nil)
	if err != nil || len(changed) > 0 {
		t.Errorf("without passwords it changed %q: %v", changed, err)
	}
	const stillHasPassword = true
	checkLogin(stillHasPassword)
}

func replacedUserMessage(user string, hasPassword bool) string {
	credential := "a certificate"
	if hasPassword {
		credential = "a password"
	}
	return "replaced user " + user + ", which now authenticates with " + credential
}
