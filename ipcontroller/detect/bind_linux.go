package detect

import (
	"cmp"
	"os"
	"syscall"
)

// bindToInterface makes a socket use only the routes over one interface. Since Linux 5.7, that needs no capability.
func bindToInterface(socket syscall.RawConn, name string) error {
	var bindErr error
	err := socket.Control(func(fd uintptr) { bindErr = syscall.BindToDevice(int(fd), name) })
	return os.NewSyscallError(bindCall, cmp.Or(err, bindErr))
}
