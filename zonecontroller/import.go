package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/internal/process"
	"github.com/spokedns/spokedns/internal/textfile"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/zonefile"
)

// importCommand prints a zone as objects.
type importCommand struct {
	source    `embed:""`
	File      string `placeholder:"FILE" help:"Zone file to read instead of a server."`
	Directory string `placeholder:"DIRECTORY" default:"." help:"Base directory for $INCLUDE: the directory option of named.conf."`

	Zone      string            `placeholder:"ZONE" help:"Name of the zone. Default: the name of the file's SOA record, if specified."`
	Namespace string            `placeholder:"NAME" default:"default" help:"Namespace of the objects."`
	Selector  map[string]string `required:"" placeholder:"KEY=VALUE" mapsep:"," help:"Label of the DNSServers that should host the zone. Can be repeated."`
}

// Run prints the objects. Records that objects do not support are omitted, and logged.
func (c importCommand) Run(ctx context.Context, s process.Streams) error {
	zone, sets, err := c.read(ctx, s.Log)
	if err != nil {
		return err
	}
	dnsZone, dnsRecords, unsupported, err := zonefile.Objects(zone, sets, zonefile.Options{Namespace: c.Namespace, Selector: c.Selector})
	if err != nil {
		return fmt.Errorf("import: %w", err)
	}
	for _, warning := range zonefile.FitTimes(&dnsZone.Spec.SOA) {
		s.Log.Warn(warning)
	}
	consequence := "skipped; the record is kept in DNS"
	if c.File != "" {
		consequence = "skipped; the record is missing if the zone is created from these objects"
	}
	for _, skipped := range unsupported {
		s.Log.Warn(consequence, "record", skipped.Key.String(), "because", skipped.Why)
	}
	return zonefile.WriteObjects(s.Stdout, dnsZone, dnsRecords)
}

// read reads the zone from a server or a file.
func (c importCommand) read(ctx context.Context, log *slog.Logger) (zone string, sets []backend.RRset, err error) {
	if c.Zone != "" {
		if zone, err = backend.Name(c.Zone); err != nil {
			return "", nil, fmt.Errorf("--zone: %w", err)
		}
	}
	switch {
	case c.File != "" && c.Server != "":
		return "", nil, errors.New("--file and --server: only one of them may be set")
	case c.File != "":
		zone, sets, err = c.readFile(zone, log)
	case c.Server == "":
		return "", nil, errors.New("--server: must be the DNS server that has the zone, for example 10.0.0.53; or specify its file with --file")
	case zone == "":
		return "", nil, errors.New("--zone: must be the name of the zone on the server")
	default:
		sets, err = c.transfer(ctx, zone, log)
	}
	if err != nil {
		return "", nil, fmt.Errorf("import: %w", err)
	}
	return zone, sets, nil
}

func (c importCommand) readFile(zone string, log *slog.Logger) (string, []backend.RRset, error) {
	text, err := textfile.Read(c.File)
	if err != nil {
		return "", nil, err
	}
	parsed, err := zonefile.Read(zonefile.Source{Name: c.File, Text: string(text), Zone: zone, Include: c.readIncluded})
	if err != nil {
		return "", nil, err
	}

	warnOfJournal(log, c.File, parsed)
	for _, warning := range parsed.Warnings {
		log.Warn(warning)
	}
	for _, skipped := range parsed.Left {
		log.Warn("a record is skipped", "record", skipped.Key.String(), "because", skipped.Why)
	}
	if isSigned := len(parsed.Keys) > 0; isSigned {
		warnSigned(log, parsed.Zone, dsValues(parsed.Keys))
	}
	return parsed.Zone, parsed.Sets, nil
}

// dsValues returns the values of the DS records for the key-signing keys among keys.
func dsValues(keys []*dns.DNSKEY) (values []string) {
	for _, key := range keys {
		isKeySigningKey := key.Flags&dns.SEP != 0
		if ds := key.ToDS(dns.SHA256); ds != nil && isKeySigningKey {
			withoutHeader := strings.TrimPrefix(ds.String(), ds.Hdr.String())
			values = append(values, withoutHeader)
		}
	}
	return values
}

// readIncluded reads the file of an $INCLUDE directive.
func (c importCommand) readIncluded(name string) ([]byte, error) {
	if !filepath.IsAbs(name) {
		name = filepath.Join(c.Directory, name)
	}
	return textfile.Read(name)
}
