package etcd

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/tlserror"
)

// wrap classifies an etcd error and adds how to fix it.
func (b *Backend) wrap(op, zone string, err error) error {
	if err == nil || errors.As(err, new(*backend.Error)) {
		return err
	}
	kind, err := b.classify(err)
	return &backend.Error{Kind: kind, Op: "etcd: " + op, Zone: zone, Err: err}
}

func (b *Backend) classify(err error) (backend.Kind, error) {
	servers := strings.Join(b.cfg.Endpoints, ", ")
	switch {
	case loginFailed(err):
		return backend.Denied, fmt.Errorf("%s does not accept the user %q with this password: %w", servers, b.cfg.Username, err)
	case isAny(err, rpctypes.ErrUserEmpty):
		return backend.Denied, fmt.Errorf("%s requires authentication; set username and password: %w", servers, err)
	case isForbidden(err):
		return backend.Denied, fmt.Errorf("the user %q has no permission for the keys below the zone; "+
			"grant a role readwrite on that prefix: %w", b.cfg.Username, err)
	case isAny(err, rpctypes.ErrNoSpace):
		return backend.Temporary, fmt.Errorf("the database of %s is full; "+
			"compact and defragment it, or raise its quota, then disarm the alarm: %w", servers, err)
	case tooLarge(err):
		return backend.Rejected, fmt.Errorf("larger than the maximum size of a request to %s: %w", servers, err)
	case errors.Is(err, context.Canceled), errors.Is(err, errReading):
		return backend.Temporary, err
	case errors.Is(err, context.DeadlineExceeded), status.Code(err) == codes.Unavailable, status.Code(err) == codes.DeadlineExceeded:
		return backend.Temporary, &backend.Unreachable{Server: servers, Err: b.whyUnreachable(servers, err)}
	}
	return backend.Temporary, err
}

// whyUnreachable adds the error of the last TLS handshake to that of a request.
func (b *Backend) whyUnreachable(servers string, err error) error {
	cause := b.dialer.failed.Load()
	switch {
	case cause == nil:
		return fmt.Errorf("no answer from %s: %w", servers, err)
	case tlserror.IsRemote(*cause):
		return fmt.Errorf("no answer from %s, which rejects this client (tls.certFile is %q): %w: %w", servers, b.cfg.TLS.CertFile, *cause, err)
	}
	return fmt.Errorf("no connection to %s: %w: %w", servers, *cause, err)
}

// loginFailed reports whether etcd no longer accepts the user with this password.
func loginFailed(err error) bool {
	return isAny(err, rpctypes.ErrAuthFailed, rpctypes.ErrUserNotFound, rpctypes.ErrInvalidAuthToken)
}

// isForbidden reports whether the user's roles lack a key of the request.
func isForbidden(err error) bool { return isAny(err, rpctypes.ErrPermissionDenied) }

// isAny reports whether err is one of the known etcd errors, including errors that a client has wrapped.
func isAny(err error, known ...error) bool {
	for _, k := range known {
		if errors.Is(err, k) || rpctypes.ErrorDesc(err) == rpctypes.ErrorDesc(k) {
			return true
		}
	}
	return false
}

// tooLarge reports whether a request failed because of its size or its combination of operations, at the server or in the client.
func tooLarge(err error) bool {
	if isAny(err, rpctypes.ErrRequestTooLarge, rpctypes.ErrTooManyOps, rpctypes.ErrDuplicateKey) {
		return true
	}
	return status.Code(err) == codes.ResourceExhausted && strings.Contains(err.Error(), "larger than max")
}
