package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"

	corev1 "k8s.io/api/core/v1"

	"github.com/spokedns/spokedns/internal/plaintext"
)

// showWarnings prints new warning Events until ctx ends, because Helm waits silently.
func (c cluster) showWarnings(ctx context.Context) {
	// Probes fail while any pod starts.
	watch := c.kubectl(ctx, "get", "events", "--watch-only", "--field-selector=type=Warning,reason!=Unhealthy", "--output=json")
	watch.Cancel = func() error { return watch.Process.Kill() }
	events, err := watch.StdoutPipe()
	if err != nil || watch.Start() != nil {
		return // the installation does not depend on it
	}
	// A wrapper's child would keep the pipe open.
	defer context.AfterFunc(ctx, func() { _ = events.Close() })()
	copyEvents(os.Stdout, events)
	_ = watch.Wait() // it reports the signal
}

// copyEvents prints a line for each Event in a stream of JSON.
func copyEvents(to io.Writer, from io.Reader) {
	for stream := json.NewDecoder(from); ; {
		var e corev1.Event
		if stream.Decode(&e) != nil {
			return
		}
		fmt.Fprintln(to, plaintext.Line(e.InvolvedObject.Kind+" "+e.InvolvedObject.Name+": "+e.Message))
	}
}
