package checkpoint

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/internal/recall"
)

// The keys of a ConfigMap. The zone is JSON, and only in the first part. The records are lines, whose values are quoted as in Go,
// because a TXT value can contain any byte:
//
//	<namespace>/<object> <name> <type> <TTL> "<value>"…
//
// The deletions are such lines after a Unix time, and only in the first part.
const (
	zoneKey      = "zone.json"
	recordsKey   = "records"
	deletionsKey = "deletions"
)

// encode returns the data of a part's ConfigMap.
func (c *Checkpoint) encode(i int) (map[string]string, error) {
	lines := make([]string, 0, len(c.parts[i].records))
	for id, set := range c.parts[i].records {
		lines = append(lines, formatRecord(id, set))
	}
	slices.Sort(lines)
	data := map[string]string{recordsKey: strings.Join(lines, "")}
	if i > 0 {
		return data, nil
	}
	var deletions []string
	for id, d := range c.zone.Deletions {
		deletions = append(deletions, formatDeletion(id, d))
	}
	if len(deletions) > 0 {
		slices.Sort(deletions)
		data[deletionsKey] = strings.Join(deletions, "")
	}
	zone, err := json.Marshal(c.zone)
	data[zoneKey] = string(zone)
	return data, err
}

func formatRecord(id types.NamespacedName, set backend.RRset) string {
	line := fmt.Appendf(nil, "%s %s %s %d", id, set.Name, set.Type, set.TTL/time.Second)
	for _, value := range set.Values {
		line = strconv.AppendQuote(append(line, ' '), value)
	}
	return string(line) + "\n"
}

func formatDeletion(id types.NamespacedName, d recall.Deletion) string {
	return fmt.Sprintf("%d %s", d.At.Unix(), formatRecord(id, d.Set))
}

// decode adds the next part from the data of its ConfigMap.
func (c *Checkpoint) decode(data map[string]string) error {
	const remedy = "restore the ConfigMap from a backup, or delete it"
	if isFirstPart := len(c.parts) == 0; isFirstPart {
		if err := json.Unmarshal([]byte(data[zoneKey]), &c.zone); err != nil {
			return fmt.Errorf("%s is not what was written: %w; %s", zoneKey, err, remedy)
		}
		c.zone.Deletions = parseDeletions(data[deletionsKey])
	}
	p := &part{records: Records{}}
	for line := range strings.Lines(data[recordsKey]) {
		id, set, ok := parseRecord(strings.TrimSpace(line))
		if !ok {
			return fmt.Errorf("line %.100q of %s is not what was written; %s", line, recordsKey, remedy)
		}
		p.records[id] = set
		p.size += sizeOf(id, set)
	}
	c.parts = append(c.parts, p)
	return nil
}

// parseDeletions returns the deletions in a text, or nil. It skips damaged lines, which are no reason to stop updating a zone.
func parseDeletions(text string) recall.State {
	all := recall.State{}
	for line := range strings.Lines(text) {
		at, record, _ := strings.Cut(strings.TrimSpace(line), " ")
		seconds, err := strconv.ParseInt(at, 10, 64)
		if id, set, ok := parseRecord(record); ok && err == nil {
			all[id] = recall.Deletion{Set: set, At: time.Unix(seconds, 0)}
		}
	}
	if len(all) == 0 {
		return nil
	}
	return all
}

func parseRecord(line string) (id types.NamespacedName, set backend.RRset, ok bool) {
	const fieldCount = 5
	fields := strings.SplitN(line, " ", fieldCount)
	if len(fields) < fieldCount {
		return id, set, false
	}
	object, name, typ, seconds, values := fields[0], fields[1], fields[2], fields[3], fields[4]

	id.Namespace, id.Name, ok = strings.Cut(object, "/")
	if !ok {
		return id, set, false
	}
	ttl, err := strconv.ParseUint(seconds, 10, 31) // a TTL has 31 bits (RFC 2181 §8)
	if err != nil {
		return id, set, false
	}
	set = backend.RRset{Key: backend.Key{Name: name, Type: typ}, TTL: time.Duration(ttl) * time.Second}
	set.Values, ok = parseValues(values)
	return id, set, ok
}

// parseValues parses one or more quoted values, such as `"a" "b"`.
func parseValues(text string) (values []string, ok bool) {
	for text != "" {
		quoted, err := strconv.QuotedPrefix(text)
		if err != nil {
			return nil, false
		}
		value, err := strconv.Unquote(quoted)
		if err != nil {
			return nil, false
		}
		values = append(values, value)
		text = strings.TrimPrefix(text[len(quoted):], " ")
	}
	return values, len(values) > 0
}
