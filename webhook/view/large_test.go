package view_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/extdns"
	"github.com/spokedns/spokedns/webhook/view"
)

// memoryMeter is a backend that measures the memory in use when it receives changes.
type memoryMeter struct {
	backend.Backend
	peak int64
}

func (meter *memoryMeter) Apply(ctx context.Context, zone string, changes []backend.Change) error {
	meter.peak = max(meter.peak, inUse())
	return meter.Backend.Apply(ctx, zone, changes)
}

func inUse() int64 {
	runtime.GC()
	runtime.GC() // the pools of earlier tests survive one collection
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

const bulkyNames = 10_000

// writeBulkyEndpoints writes a JSON field with bulkyNames A records and their ownership records. Each has a label of 1,600 bytes.
func writeBulkyEndpoints(to io.Writer, field, address string) {
	const ownershipText = `"heritage=external-dns,external-dns/owner=me"`
	resource := strings.Repeat("x", 1600)
	labels := func(ownedRecord string) string {
		return fmt.Sprintf(`{"owner":"me","resource":%q,"ownedRecord":%q}`, resource, ownedRecord)
	}
	hostName := func(i int) string { return fmt.Sprintf("host%d.example.org", i) }

	fmt.Fprintf(to, `%q:[null`, field) // null is ignored, and lets each endpoint begin with a comma
	addressLabels := labels("")        // only ownership records have an owned record
	for i := range bulkyNames {
		fmt.Fprintf(to, `,{"dnsName":%q,"targets":[%q],"recordType":"A","recordTTL":300,"labels":%s}`, hostName(i), address, addressLabels)
	}
	for i := range bulkyNames {
		fmt.Fprintf(to, `,{"dnsName":%q,"targets":[%q],"recordType":"TXT","labels":%s}`, "a-"+hostName(i), ownershipText, labels(hostName(i)))
	}
	fmt.Fprint(to, `]`)
}

// postStreamedChanges posts the body that write produces, and returns its size. A pipe keeps the body out of the measured memory.
func postStreamedChanges(t *testing.T, h http.Handler, write func(io.Writer)) (size int64) {
	t.Helper()
	from, to := io.Pipe()
	go func() {
		buffered := bufio.NewWriterSize(to, 1<<20)
		write(buffered)
		_ = to.CloseWithError(buffered.Flush())
	}()
	counted := &countingReader{Reader: from}
	request := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/records", counted)
	request.Header.Set("Content-Type", extdns.MediaType)
	response := httptest.NewRecorder()
	h.ServeHTTP(response, request)
	if response.Code != http.StatusNoContent {
		t.Fatalf("status %d: %s", response.Code, response.Body)
	}
	return counted.n
}

// All names point to the hub, whose address changes. external-dns sends each record twice, with labels that need most of the memory. The
// webhook keeps only a small part of that while the backend works.
func TestMemoryOfALargeApply(t *testing.T) {
	const names, maxBytes = bulkyNames, 1500 // the limit is per name; the request has 7000 bytes per name
	var meter *memoryMeter
	s := one()
	s.wrap = func(b backend.Backend) backend.Backend {
		meter = &memoryMeter{Backend: b}
		return meter
	}
	r := start(t, s)
	h := extdns.Handler(onlyChanges{r.Provider}, extdns.Options{Budget: time.Hour}, slog.New(slog.DiscardHandler))

	postStreamedChanges(t, h, func(to io.Writer) {
		fmt.Fprint(to, "{")
		writeBulkyEndpoints(to, "create", "203.0.113.10")
		fmt.Fprint(to, "}")
	})
	r.records(t)
	before := inUse()
	meter.peak = 0
	size := postStreamedChanges(t, h, func(to io.Writer) {
		fmt.Fprint(to, "{")
		writeBulkyEndpoints(to, "updateOld", "203.0.113.10")
		fmt.Fprint(to, ",")
		writeBulkyEndpoints(to, "updateNew", "203.0.113.20")
		fmt.Fprint(to, "}")
	})
	const defaultMaxBody = 64 << 20
	if size <= defaultMaxBody {
		t.Errorf("the request has %d bytes only", size)
	}
	if got := (meter.peak - before) / names; meter.peak < before || got > maxBytes {
		t.Errorf("%d bytes are in use for each name, want at most %d", got, maxBytes)
	}

	moved := 0
	for _, e := range r.records(t) {
		if e.RecordType == "A" && e.Targets[0] == "203.0.113.20" {
			moved++
		}
	}
	if moved != names {
		t.Errorf("%d of %d names moved", moved, names)
	}
}

// countingReader counts the bytes that are read.
type countingReader struct {
	io.Reader
	n int64
}

func (c *countingReader) Read(p []byte) (int, error) {
	n, err := c.Reader.Read(p)
	c.n += int64(n)
	return n, err
}

// onlyChanges is an extdns.Provider that lists no records.
type onlyChanges struct{ view.InParts }

func (onlyChanges) Records(context.Context, bool) ([]byte, error) { return nil, errors.ErrUnsupported }
