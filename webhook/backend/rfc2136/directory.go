package rfc2136

import (
	"errors"
	"strings"
	"time"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/backend"
)

// Implementations of Active Directory.
const (
	windows = "windows"
	samba   = "samba"
)

// directoryContextAge is how long a GSS context with a domain controller is used. Windows reports a lifetime of hours, but deletes the
// context after five minutes.
const directoryContextAge = 4 * time.Minute

func validateDirectory(name string) error {
	if name == "" || name == windows || name == samba {
		return nil
	}
	return &setting.Error{Field: "activeDirectory", Value: name, Want: "must be windows or samba, or empty for other servers"}
}

// limitForDirectory removes from the limits what the DNS servers of Active Directory reject, or accept and do not store.
func limitForDirectory(name string, l *backend.Limits) {
	if name == "" {
		return
	}
	// Windows rejects wildcards in updates. Samba treats every name below a wildcard as existing and accepts no new records there.
	l.Wildcard = false
	l.Unshared = "domain controllers accept changes independently and replicate them, so the records of a cluster could be lost"
	if name != samba {
		return
	}
	l.MaxText = 255 // a single string
	l.Missing["NAPTR"] = "Samba has no such records"
	l.Refuse = func(_ string, r backend.RRset) error {
		if r.Type != "MX" && r.Type != "SRV" {
			return nil
		}
		for _, v := range r.Values {
			if strings.HasSuffix(v, " .") {
				return errors.New("a record without a host name would be lost by Samba")
			}
		}
		return nil
	}
}
