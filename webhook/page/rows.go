package page

import (
	"bufio"
	"encoding/json"
	"net/http"

	"github.com/spokedns/spokedns/webhook/status"
)

// Rows is the JSON of /rows.
type Rows struct {
	Views   []string     `json:"views"`             // in the order of the configuration
	Standby string       `json:"standby,omitempty"` // set if another replica is the leader, and has more information
	Rows    []status.Row `json:"rows"`              // in no particular order
}

// sendRows sends the Rows that a query selects. It encodes them one by one, because all of them together can need too much memory.
func sendRows(w http.ResponseWriter, s Source, q status.Query) {
	health := s.Health()
	empty := Rows{Standby: health.Standby, Rows: []status.Row{}}
	for _, b := range health.Backends {
		empty.Views = append(empty.Views, b.View)
	}
	const end = "]}"
	frame, _ := json.Marshal(empty) // it only has strings

	setJSONHeaders(w)
	const bufferSize = 64 << 10
	out := bufio.NewWriterSize(w, bufferSize)
	_, _ = out.Write(frame[:len(frame)-len(end)]) // out keeps its first error, and Encode returns it
	encoder, separator := json.NewEncoder(out), "\n"
	for row := range s.Rows() {
		if !q.Selects(&row) {
			continue
		}
		_, _ = out.WriteString(separator)
		if encoder.Encode(&row) != nil {
			return // the client has disconnected
		}
		separator = ","
	}
	_, _ = out.WriteString(end + "\n")
	_ = out.Flush()
}
