//go:build !linux

package detect

import (
	"errors"
	"os"
	"syscall"
)

func bindToInterface(syscall.RawConn, string) error {
	return os.NewSyscallError(bindCall, errors.ErrUnsupported)
}
