package share

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
)

// Names and values of the TXT records for shared names. Each value is a header with the version of the format, followed by JSON.
const (
	recordsLabel    = "_shared"   // before a host name; for a wildcard, _shared-any replaces the *
	heartbeatsLabel = "_clusters" // before the name of the zone
	recordsKind     = "spokedns-share/"
	recordsHeader   = recordsKind + "1 "
	heartbeatKind   = "spokedns-cluster/"
	heartbeatHeader = heartbeatKind + "1 "
	wildcardSuffix  = "-any"
	wildcardLabel   = "*"
)

// RecordsName returns the name of the TXT record with the records of all clusters for a host.
func RecordsName(host string) string {
	if rest, ok := strings.CutPrefix(host, wildcardLabel+"."); ok {
		return recordsLabel + wildcardSuffix + "." + rest
	}
	return recordsLabel + "." + host
}

// heartbeatsKey returns the key of the TXT record with the heartbeats of all clusters.
func (z *Zone) heartbeatsKey() backend.Key {
	return backend.Key{Name: heartbeatsLabel + "." + z.name, Type: "TXT"}
}

// HostOf returns the host for which a TXT record with this name has the records of all clusters.
func HostOf(name string) (host string, ok bool) {
	rest, ok := strings.CutPrefix(name, recordsLabel)
	if !ok {
		return "", false
	}
	if host, ok = strings.CutPrefix(rest, wildcardSuffix+"."); ok {
		return wildcardLabel + "." + host, true
	}
	return strings.CutPrefix(rest, ".")
}

// hasKind reports whether a TXT record has values of this kind, in any version of the format.
func hasKind(r *backend.RRset, kind string) bool {
	return slices.ContainsFunc(r.Values, func(v string) bool { return strings.HasPrefix(v, kind) })
}

// clusterJSON is the stored form of ClusterRecords.
type clusterJSON struct {
	Cluster  string       `json:"cluster"`
	Priority int          `json:"priority,omitempty"`
	Away     bool         `json:"away,omitempty"`
	Records  []recordJSON `json:"records"`
}

type recordJSON struct {
	Name   string            `json:"name,omitempty"` // default: the host
	Type   string            `json:"type"`
	SetID  string            `json:"setID,omitempty"`
	TTL    int64             `json:"ttl,omitempty"` // seconds
	Values []string          `json:"values"`
	Attrs  map[string]string `json:"attrs,omitempty"`
}

// encodeClusters returns the TXT record with the records of all clusters for a host, or nil without clusters. decoded is an earlier
// result of decodeClusters: a cluster that has not changed since then keeps its TXT value.
func encodeClusters(host string, clusters []ClusterRecords, decoded ...ClusterRecords) (*backend.RRset, error) {
	if len(clusters) == 0 {
		return nil, nil
	}
	txt := &backend.RRset{Key: backend.Key{Name: RecordsName(host), Type: "TXT"}}
	for _, cluster := range clusters {
		unchanged := func(r ClusterRecords) bool {
			return sameSlice(r.Records, cluster.Records) && r.txt == cluster.txt && r.Priority == cluster.Priority && r.Excluded == cluster.Excluded
		}
		if cluster.txt != "" && slices.ContainsFunc(decoded, unchanged) {
			txt.Values = append(txt.Values, cluster.txt)
			continue
		}

		stored := clusterJSON{Cluster: cluster.Cluster, Priority: cluster.Priority, Away: cluster.Excluded}
		for _, r := range cluster.Records {
			if slices.ContainsFunc(r.Values, func(v string) bool { return !utf8.ValidString(v) }) {
				return nil, fmt.Errorf("%s holds text that is not UTF-8, which a shared name cannot", r.Key)
			}
			record := recordJSON{Type: r.Type, SetID: r.SetID, TTL: int64(r.TTL / time.Second), Values: r.Values, Attrs: r.Attrs}
			if r.Name != host {
				record.Name = r.Name
			}
			stored.Records = append(stored.Records, record)
		}
		txt.Values = append(txt.Values, encode(recordsHeader, stored))
	}
	slices.Sort(txt.Values)
	return txt, nil
}

func encode(header string, v any) string {
	var b bytes.Buffer
	b.WriteString(header)
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	_ = e.Encode(v) // neither the buffer nor these types can cause an error
	return strings.TrimSuffix(b.String(), "\n")
}

// decodeClusters reads a TXT record of encodeClusters. The result is sorted by cluster. Only records of the host and its ownership records
// are valid. before is the last result: each cluster only changes its own value, so most values need not be decoded again.
func decodeClusters(host string, txt *backend.RRset, registry ownership.Registry, before []ClusterRecords) ([]ClusterRecords, error) {
	clusters := make([]ClusterRecords, 0, len(txt.Values))
	for _, value := range txt.Values {
		if i := slices.IndexFunc(before, func(cluster ClusterRecords) bool { return cluster.txt == value }); i >= 0 {
			clusters = append(clusters, before[i])
			continue
		}

		var stored clusterJSON
		if err := decode(recordsHeader, value, &stored); err != nil {
			return nil, err
		}
		cluster := ClusterRecords{Cluster: stored.Cluster, Priority: stored.Priority, Excluded: stored.Away, txt: value}
		cluster.Records = make([]backend.RRset, 0, len(stored.Records))
		for _, r := range stored.Records {
			cluster.Records = append(cluster.Records, backend.RRset{
				Key: backend.Key{Name: cmp.Or(r.Name, host), Type: r.Type, SetID: r.SetID},
				TTL: time.Duration(r.TTL) * time.Second, Values: r.Values, Attrs: r.Attrs,
			})
		}
		invalid := func(r backend.RRset) bool { return !isRecordOf(host, r, registry) }
		if cluster.Cluster == "" || len(cluster.Records) == 0 || slices.ContainsFunc(cluster.Records, invalid) {
			return nil, fmt.Errorf("%q lacks a cluster, records, or their type and values, or is about another name", value)
		}
		clusters = append(clusters, cluster)
	}

	slices.SortFunc(clusters, byCluster)
	for i := 1; i < len(clusters); i++ {
		if clusters[i].Cluster == clusters[i-1].Cluster {
			return nil, fmt.Errorf("cluster %q is in it twice", clusters[i].Cluster)
		}
	}
	return clusters, nil
}

// isRecordOf reports whether r is complete, and is a record of a host or one of its ownership records.
func isRecordOf(host string, r backend.RRset, registry ownership.Registry) bool {
	if r.Type == "" || len(r.Values) == 0 {
		return false
	}
	if r.Name == host {
		return true
	}
	const anyType = ""
	isOwnershipRecord := r.Type == "TXT" && registry.Notes(r.Name, host, anyType)
	return isOwnershipRecord
}

func decode(header, value string, to any) error {
	text, ok := strings.CutPrefix(value, header)
	if !ok {
		return fmt.Errorf("%q does not begin with %q: a later version may have written it", value, header)
	}
	d := json.NewDecoder(strings.NewReader(text))
	d.DisallowUnknownFields()
	if err := d.Decode(to); err != nil {
		return fmt.Errorf("%q: %w", value, err)
	}
	return nil
}

// heartbeat is the timestamp that a running cluster writes regularly.
type heartbeat struct {
	Cluster string `json:"cluster"`
	At      string `json:"at"` // the time by the cluster's own clock. Other clusters only check whether it changes
}

// heartbeats contains the last heartbeat of each cluster in a zone.
type heartbeats struct {
	txt    *backend.RRset    // the TXT record that stores the heartbeats; nil if it does not exist
	values map[string]string // the TXT values, by cluster
	newer  []string          // TXT values that a later version has written
}

// lastOf returns when a cluster wrote its last heartbeat, by its own clock; the zero time if there is none.
func (s heartbeats) lastOf(cluster string) time.Time {
	var last heartbeat
	if decode(heartbeatHeader, s.values[cluster], &last) != nil {
		return time.Time{}
	}
	at, _ := time.Parse(time.RFC3339, last.At) // on error, the zero time
	return at
}

func decodeHeartbeats(txt *backend.RRset) heartbeats {
	all := heartbeats{txt: txt, values: map[string]string{}}
	for _, value := range txt.Values {
		var h heartbeat
		if decode(heartbeatHeader, value, &h) != nil {
			all.newer = append(all.newer, value)
		} else if _, duplicate := all.values[h.Cluster]; !duplicate {
			all.values[h.Cluster] = value
		}
	}
	return all
}
