package simulation

import (
	"flag"
	"fmt"
	"os"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
)

var writesFile = flag.String("writes", "", "file to which all writes to DNS are appended, to compare two versions with the same seeds")

// appendWrites adds a line to the file of the flag -writes.
func appendWrites(format string, args ...any) {
	if *writesFile == "" {
		return
	}
	file, err := os.OpenFile(*writesFile, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	mustSucceed(err)
	_, err = fmt.Fprintf(file, format+"\n", args...)
	mustSucceed(err)
	mustSucceed(file.Close())
}

func noteWrites(server int, changes []backend.Change) {
	for _, c := range changes {
		appendWrites("%s server %d: %s: %s -> %s", time.Now().Format(time.TimeOnly), server, c.Key(), contentOf(c.Old), contentOf(c.New))
	}
}

func contentOf(r *backend.RRset) string {
	if r == nil {
		return "none"
	}
	return fmt.Sprint(r.TTL, r.Values, r.Attrs)
}
