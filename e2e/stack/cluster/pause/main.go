// Command pause is PID 1 of a node and of every pod's sandbox. It reaps orphaned processes, and exits on SIGTERM or SIGINT.
package main

import (
	"errors"
	"os"
	"os/signal"
	"syscall"
)

func main() {
	signals := make(chan os.Signal, 16)
	signal.Notify(signals, syscall.SIGCHLD, syscall.SIGTERM, syscall.SIGINT)
	for s := range signals {
		if s != syscall.SIGCHLD {
			return
		}
		reapChildren()
	}
}

// reapChildren reaps all children that have exited, because several SIGCHLDs may arrive as one.
func reapChildren() {
	const anyChild = -1
	for {
		pid, err := syscall.Wait4(anyChild, nil, syscall.WNOHANG, nil)
		if errors.Is(err, syscall.EINTR) {
			continue
		}
		if pid <= 0 { // no further child has exited
			return
		}
	}
}
