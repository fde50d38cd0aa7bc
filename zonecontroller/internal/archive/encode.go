package archive

import (
	"fmt"
	"strings"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
)

// partSize is the size from which a ConfigMap gets no more records. The largest RRset still fits into the rest of its 1 MiB.
const partSize = 256 << 10

// linePrefix is the name, type, TTL and rfc2136.AttrData of an RRset. Its values follow, quoted as in Go, because they can have any byte.
const linePrefix = "%q %s %d %q"

// encode returns the contents of the ConfigMaps, with a line for each RRset.
func encode(sets []backend.RRset) (parts []string) {
	var part strings.Builder
	for i, set := range sets {
		fmt.Fprintf(&part, linePrefix, set.Name, set.Type, set.TTL/time.Second, set.Attrs[rfc2136.AttrData])
		for _, value := range set.Values {
			fmt.Fprintf(&part, " %q", value)
		}
		part.WriteByte('\n')
		if part.Len() >= partSize || i == len(sets)-1 {
			parts = append(parts, part.String())
			part.Reset()
		}
	}
	return parts
}

func decode(part string) (sets []backend.RRset, err error) {
	for line := range strings.Lines(part) {
		set, err := decodeLine(strings.NewReader(strings.TrimSpace(line)))
		if err != nil {
			return nil, fmt.Errorf("line %.100q: %w", line, err)
		}
		sets = append(sets, set)
	}
	return sets, nil
}

func decodeLine(line *strings.Reader) (set backend.RRset, err error) {
	var seconds uint32
	var data string
	if _, err := fmt.Fscanf(line, linePrefix, &set.Name, &set.Type, &seconds, &data); err != nil {
		return set, err
	}
	set.TTL = time.Duration(seconds) * time.Second
	if data != "" {
		set.Attrs = map[string]string{rfc2136.AttrData: data}
	}
	for line.Len() > 0 || len(set.Values) == 0 { // a line without any value is an error
		var value string
		if _, err := fmt.Fscanf(line, " %q", &value); err != nil {
			return set, err
		}
		set.Values = append(set.Values, value)
	}
	return set, nil
}
