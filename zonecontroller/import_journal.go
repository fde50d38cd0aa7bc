package main

import (
	"encoding/binary"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"strings"

	"github.com/spokedns/spokedns/internal/zonetext"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
	"github.com/spokedns/spokedns/zonecontroller/zonefile"
)

// warnOfJournal logs a warning if there is a journal beside a zone file, unless the file has all its changes. BIND writes dynamic updates
// to the zone file only after up to 15 minutes.
func warnOfJournal(log *slog.Logger, file string, read zonefile.Content) {
	path := file + ".jnl"
	if !mayHaveContent(path) {
		return
	}
	remedy := "run `rndc sync " + read.Zone + "` and import again, or import from the server with --server"
	last, err := lastSerial(path)
	if err != nil {
		log.Warn("the journal of the zone cannot be read, and may have changes that are missing here: "+remedy, "journal", path, "error", err)
		return
	}
	for _, set := range read.Sets {
		if set.Type != "SOA" || len(set.Values) == 0 {
			continue
		}
		if soa, err := rfc2136.ParseSOA(set.Values[0]); err == nil && soa.Serial != last {
			log.Warn("the journal of the zone ends with another serial than the file, so records may be outdated or missing here: "+remedy,
				"journal", path, "serialOfFile", soa.Serial, "serialOfJournal", last)
		}
	}
}

// mayHaveContent reports false if a path is known to be missing, empty, or no regular file.
func mayHaveContent(path string) bool {
	info, err := os.Stat(path)
	if err != nil {
		return !errors.Is(err, fs.ErrNotExist)
	}
	return info.Mode().IsRegular() && info.Size() != 0
}

// lastSerial returns the serial of a zone after the last change in its journal.
func lastSerial(path string) (uint32, error) {
	f, err := os.Open(path)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	var header struct {
		Format      [16]byte
		First, Last struct{ Serial, Offset uint32 }
	}
	err = binary.Read(f, binary.BigEndian, &header)
	isTooShort := errors.Is(err, io.ErrUnexpectedEOF) // header then stays empty, which is reported as a wrong format
	switch {
	case err != nil && !isTooShort:
		return 0, err
	case !strings.HasPrefix(string(header.Format[:]), zonetext.JournalMagic):
		return 0, errors.New("it does not have the format of BIND's journals")
	}
	return header.Last.Serial, nil
}
