package ledger

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"

	"github.com/spokedns/spokedns/webhook/backend"
)

// A shard is stored as compressed lines of text:
//
//	spokedns ledger 1 <zone's UID> <shard>
//	<name> <type>
//	…
//
// The first line identifies the zone and the shard, so that a copied or renamed ConfigMap is rejected.

func header(zone string, i int) string { return fmt.Sprintf("spokedns ledger 1 %s %x", zone, i) }

// checkKey returns an error if the key cannot be stored as a line.
func checkKey(k backend.Key) error {
	for _, field := range []string{k.Name, k.Type} {
		if field == "" || strings.ContainsAny(field, " \n") {
			return fmt.Errorf("%q cannot be stored: must be a name and a type without spaces", k)
		}
	}
	if k.SetID != "" {
		return fmt.Errorf("%q cannot be stored: DNS servers have no set identifiers", k)
	}
	return nil
}

// compressor compresses text. It reuses its writers, which need 800 KB each.
type compressor struct{ idle sync.Pool }

func (p *compressor) compress(text string) ([]byte, error) {
	var b bytes.Buffer
	w, ok := p.idle.Get().(*gzip.Writer)
	if !ok {
		w = gzip.NewWriter(&b)
	}
	w.Reset(&b)
	defer p.idle.Put(w)
	_, err := io.WriteString(w, text)
	err = errors.Join(err, w.Close())
	return b.Bytes(), err
}

// encode returns the stored form of a shard. It does not depend on the order of the keys.
func (p *compressor) encode(zone string, i int, keys map[backend.Key]struct{}) ([]byte, error) {
	lines := make([]string, 0, len(keys))
	for k := range keys {
		lines = append(lines, k.Name+" "+k.Type)
	}
	slices.Sort(lines)
	lines = slices.Insert(lines, 0, header(zone, i))
	return p.compress(strings.Join(lines, "\n") + "\n")
}

// maxDecoded limits the size of decompressed shards. A ConfigMap with more is not from a ledger.
const maxDecoded = 64 << 20

// decode parses the stored form of a shard. It accepts only what encode writes.
func decode(zone string, i int, stored []byte) (map[backend.Key]struct{}, error) {
	in := bytes.NewReader(stored)
	r, err := gzip.NewReader(in)
	if err != nil {
		return nil, err
	}
	r.Multistream(false)
	text, err := io.ReadAll(io.LimitReader(r, maxDecoded))
	if err != nil {
		return nil, err
	}
	if len(text) == maxDecoded || in.Len() > 0 {
		return nil, errors.New("it is longer than its content")
	}

	first, rest, _ := strings.Cut(string(text), "\n")
	if want := header(zone, i); first != want {
		return nil, fmt.Errorf("it begins with %.100q, and must begin with %q", first, want)
	}

	keys := map[backend.Key]struct{}{}
	previousLine := ""
	for line := range strings.Lines(rest) {
		name, typ, found := strings.Cut(strings.TrimSuffix(line, "\n"), " ")
		k := backend.Key{Name: name, Type: typ}
		isRRset := found && strings.HasSuffix(line, "\n") && checkKey(k) == nil
		isInPlace := (i == firstShard || shardOf(k) == i) && line > previousLine
		if !isRRset || !isInPlace {
			return nil, fmt.Errorf("line %.100q is no RRset of this part, or not in its place", line)
		}
		keys[k] = struct{}{}
		previousLine = line
	}
	return keys, nil
}
