// Package tlserror recognizes connections that fail because one side rejects the other, usually for its certificate.
package tlserror

import (
	"crypto/tls"
	"errors"
	"net"
)

// Is reports whether either side has rejected the other.
func Is(err error) bool {
	return errors.As(err, new(*tls.CertificateVerificationError)) || IsRemote(err)
}

// IsRemote reports whether the server has sent a TLS alert. Package tls has no type for that.
func IsRemote(err error) bool {
	failed, ok := errors.AsType[*net.OpError](err)
	return ok && failed.Op == "remote error"
}
