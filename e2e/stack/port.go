package stack

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"syscall"
)

// FreePort returns a loopback port that was free for both TCP and UDP a moment ago. The port is below Linux's ephemeral range, so that no
// outgoing connection uses it while its server starts or is down. It is also reserved against concurrent tests until this process exits.
func FreePort() (int, error) {
	const lowest, highest = 10_000, 32_000
	const maxAttempts = 100
	for range maxAttempts {
		port := lowest + rand.IntN(highest-lowest)
		address := fmt.Sprintf("127.0.0.1:%d", port)
		if reserve(port) && checkUnused(address) == nil {
			return port, nil
		}
	}
	return 0, errors.New("no port is free for both TCP and UDP")
}

// checkUnused listens on the address for a moment, with TCP and UDP.
func checkUnused(address string) error {
	// A child process has copies of all sockets until it executes its program, so a fork would keep the address in use after the check.
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()

	tcp, err := net.Listen("tcp", address)
	if err != nil {
		return err
	}
	defer tcp.Close()
	udp, err := net.ListenPacket("udp", address)
	if err != nil {
		return err
	}
	return udp.Close()
}

// reserve tries to reserve the port with a file lock, which the kernel releases when this process exits.
func reserve(port int) bool {
	path := filepath.Join(os.TempDir(), fmt.Sprintf("spokedns-port-%d", port))
	file, err := syscall.Open(path, syscall.O_CREAT|syscall.O_RDWR|syscall.O_CLOEXEC, 0o600)
	if err != nil {
		return false
	}
	if err := syscall.Flock(file, syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		_ = syscall.Close(file)
		return false
	}
	return true
}

// FreePorts calls FreePort twice.
func FreePorts() (one, other int, err error) {
	if one, err = FreePort(); err == nil {
		other, err = FreePort()
	}
	return one, other, err
}
