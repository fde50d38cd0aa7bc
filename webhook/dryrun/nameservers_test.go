package dryrun

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/spokedns/spokedns/webhook/dryrun/answer"
)

func TestTheFallbackPortIsPrintedIfAPortIsInUse(t *testing.T) {
	first, err := answer.Listen(t.Context(), "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	go func() { _ = first.Serve() }()
	var output bytes.Buffer
	const anyPort = true
	n := NewNameServers(t.Context(), first.Addr(), anyPort, &output)
	if err := n.add(); err != nil {
		t.Fatal(err)
	}
	want := fmt.Sprintf("  Port %d is already in use. This DNS server listens on port %d instead.\n", first.Addr().Port(), n.Address(0).Port())
	if output.String() != want {
		t.Errorf("the output is %q, want %q", output.String(), want)
	}
}
