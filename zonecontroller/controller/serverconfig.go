package controller

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/content"
	"github.com/spokedns/spokedns/zonecontroller/keyfile"
	"github.com/spokedns/spokedns/zonecontroller/nameserver"
)

// readConfig returns a server's configuration from its object and Secrets. The version changes with any of them. An
// invalid DNSServer is a *content.Fault.
func readConfig(ctx context.Context, secrets client.Reader, s *v1alpha1.DNSServer) (c nameserver.Config, version string, err error) {
	c = nameserver.Config{Name: keyOf(s).String(), Role: s.Spec.Role}
	version = generation(s)
	// Both functions store the first error in err. key also appends the version of its Secret to version.
	address := func(field, address, port string) string {
		full, fieldErr := withPort(address, port)
		if fieldErr != nil && err == nil {
			err = &content.Fault{Reason: ReasonInvalidServer, Field: field, Message: fieldErr.Error()}
		}
		return full
	}
	key := func(field string, ref v1alpha1.SecretReference) keyfile.Key {
		if err != nil {
			return keyfile.Key{}
		}
		k, secretVersion, fieldErr := readKey(ctx, secrets, s.Namespace, ref.Name)
		version += secretVersion + ";"
		if f, ok := errors.AsType[*content.Fault](fieldErr); ok {
			f.Field = field
		}
		err = fieldErr
		return k
	}

	c.Address = address("spec.address", s.Spec.Address, "53")
	c.TransferAddress = c.Address
	if s.Spec.TransferAddress != "" {
		c.TransferAddress = address("spec.transferAddress", s.Spec.TransferAddress, "53")
	}
	if s.Spec.TSIG != nil {
		c.TSIG = key("spec.tsig", *s.Spec.TSIG)
	}
	switch control := s.Spec.Control; {
	case control == nil: // zones are created outside the controller
	case control.RNDC != nil:
		c.Control.RNDC = &nameserver.RNDC{
			View: control.RNDC.View, Address: address("spec.control.rndc.address", control.RNDC.Address, "953"),
			Key: key("spec.control.rndc.key", control.RNDC.Key),
		}
	case control.Knot != nil:
		c.Control.Knot = &nameserver.Knot{Socket: control.Knot.Socket}
	case control.Catalog != nil:
		c.Control.Catalog = control.Catalog.Zone
	}
	return c, version, err
}

func readKey(ctx context.Context, secrets client.Reader, namespace, name string) (k keyfile.Key, version string, err error) {
	var s corev1.Secret
	err = secrets.Get(ctx, types.NamespacedName{Namespace: namespace, Name: name}, &s)
	switch {
	case apierrors.IsNotFound(err):
		return k, "", &content.Fault{
			Reason:  ReasonSecretNotFound,
			Message: fmt.Sprintf("there is no Secret %s/%s: create it with the key's name, algorithm and secret", namespace, name),
		}
	case apierrors.IsForbidden(err):
		return k, "", &content.Fault{Reason: ReasonSecretNotFound, Message: fmt.Sprintf("Secret %s/%s may not be read: %v", namespace, name, err)}
	case err != nil:
		return k, "", fmt.Errorf("read Secret %s/%s: %w", namespace, name, err)
	}
	version = string(s.UID) + "@" + s.ResourceVersion
	if k, err = keyfile.Parse(s.Data); err != nil {
		return k, version, &content.Fault{Reason: ReasonSecretMalformed, Message: fmt.Sprintf("Secret %s/%s: %v", namespace, name, err)}
	}
	return k, version, nil
}

// withPort adds the default port to an address without one.
func withPort(address, port string) (string, error) {
	if host, p, err := net.SplitHostPort(address); err == nil && host != "" {
		if n, err := strconv.ParseUint(p, 10, 16); err != nil || n == 0 {
			return "", fmt.Errorf("%q: port %q is not a number from 1 to 65535", address, p)
		}
		return address, nil
	}
	host := strings.TrimSuffix(strings.TrimPrefix(address, "["), "]")
	hasStrayColon := strings.Count(host, ":") == 1 // an IPv6 address has at least two
	if host == "" || strings.Contains(host, "/") || hasStrayColon {
		return "", fmt.Errorf("%q is not an address: must be one like 10.0.0.53, 10.0.0.53:5353 or [2001:db8::53]:53", address)
	}
	return net.JoinHostPort(host, port), nil
}
