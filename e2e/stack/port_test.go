package stack_test

import (
	"context"
	"fmt"
	"net"
	"os/exec"
	"sync"
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
)

func TestAFreePortIsUsableWhileOtherTestsStartProcesses(t *testing.T) {
	var starters sync.WaitGroup
	t.Cleanup(starters.Wait)
	for range 4 {
		starters.Go(func() { startProcesses(t.Context(), t) })
	}

	for range 500 {
		port, err := stack.FreePort()
		if err != nil {
			t.Fatal(err)
		}
		conn, err := net.ListenPacket("udp", fmt.Sprintf("127.0.0.1:%d", port))
		if err != nil {
			t.Fatal(err)
		}
		_ = conn.Close()
	}
}

// startProcesses runs one short process after another, until ctx ends.
func startProcesses(ctx context.Context, t *testing.T) {
	for ctx.Err() == nil {
		if err := exec.Command("true").Run(); err != nil {
			t.Error(err)
			return
		}
	}
}
