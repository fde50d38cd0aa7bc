package nameserver

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"path"
	"strings"

	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/zonecontroller/keyfile/clause"
	"github.com/spokedns/spokedns/zonecontroller/nameserver/rndc"
	"github.com/spokedns/spokedns/zonecontroller/nameserver/seed"
)

// contentTransfer creates the content of a primary zone.
type contentTransfer struct {
	*bind
	z       ZoneConfig
	content Content
	desired func(file string) []clause.Statement
	offered *seed.Offer
}

func (f *contentTransfer) release() {
	if f.offered != nil {
		f.offered.Release()
	}
}

// offer requests the content once, and offers it for transfer.
func (f *contentTransfer) offer(ctx context.Context) error {
	if f.offered != nil {
		return nil
	}
	var err error
	f.offered, err = f.s.offer(ctx, f.z.Zone, f.content)
	return err
}

// fill creates the zone as a secondary of the seed, the controller's server for initial content, and waits until the transfer is complete.
// Until then, BIND answers SERVFAIL.
func (f *contentTransfer) fill(ctx context.Context) error {
	// A server without the TSIG key would only report that in its log.
	if _, err := f.s.dns.SOA(ctx, f.z.Zone); f.s.dnsError(err) != nil {
		return f.s.dnsError(err)
	}
	if err := f.offer(ctx); err != nil {
		return err
	}
	from, err := f.s.seedAddr(ctx)
	if err != nil {
		return err
	}
	conf := fetchingZone(newFile(f.z.Zone, f.view), peer{from, f.s.cfg.TSIG.Name})
	if err := ignore(f.rndc.AddZone(ctx, f.bind.zone(f.z.Zone), conf), rndc.Exists); err != nil {
		return err
	}

	wait, cancel := context.WithTimeout(ctx, f.s.cfg.Timeout)
	defer cancel()
	select {
	case <-f.offered.Fetched():
		err = f.s.awaitZone(ctx, f.z.Zone, f.s.cfg.Timeout)
	case <-wait.Done():
		err = context.Cause(wait)
	}
	if err != nil {
		return &Unfetched{f.s.cfg.Name, f.z.Zone, []string{f.s.cfg.Seed.Address()}, err}
	}
	return nil
}

// promote changes the zone to a primary with the transferred file. The server writes that file some time after it has
// started to answer, and not at all if the zone is deleted before.
func (f *contentTransfer) promote(ctx context.Context, conf []clause.Statement) error {
	zone := f.bind.zone(f.z.Zone)
	file := fileOf(conf)
	if err := f.awaitFile(ctx, file); err != nil {
		return err
	}
	if f.offered == nil { // the file may be the only copy of the content
		return f.reopen(ctx, conf)
	}
	if err := f.delete(ctx, zone, false); err != nil {
		return err
	}
	err := f.rndc.AddZone(ctx, zone, f.desired(file))
	var refused *rndc.Error
	if errors.As(err, &refused) {
		f.removeFile(ctx, zone, file)
	}
	if refused != nil && refused.Result != rndc.NotFound && refused.Result != rndc.FileNotFound {
		return fmt.Errorf("%s does not accept the content of zone %s; its log names the record: %w", f.s.cfg.Name, f.z.Zone, err)
	}
	return err
}

// reopen tells the server to create the zone again from its existing file. The configuration always contains the zone, so
// that the file is not lost after an interruption. However, the server has to read its whole configuration.
func (f *contentTransfer) reopen(ctx context.Context, conf []clause.Statement) error {
	if err := f.rndc.ModZone(ctx, f.bind.zone(f.z.Zone), withExistingState(f.desired(fileOf(conf)), conf, f.z)); err != nil {
		return err
	}
	return f.rndc.Reconfig(ctx)
}

func (f *contentTransfer) awaitFile(ctx context.Context, file string) error {
	ctx, cancel := context.WithTimeout(ctx, f.s.cfg.Timeout)
	defer cancel()
	for pause := firstPause; ; pause = min(pause*2, longestPause) {
		if exists, err := f.hasFile(ctx, f.z.Zone, file); exists || err != nil {
			return err
		}
		if err := sleep.For(ctx, pause); err != nil {
			return fmt.Errorf("%s does not write zone %s into its file %s: %w", f.s.cfg.Name, f.z.Zone, file, err)
		}
		if pause == longestPause {
			if err := f.rndc.Sync(ctx, f.bind.zone(f.z.Zone)); err != nil {
				return err
			}
		}
	}
}

// hasFile reports whether a zone file exists. The control channel has no command for that, so hasFile adds a probe zone that loads the file
// in raw format. That always fails, because the file has text format, but the error shows whether the file was found.
func (b *bind) hasFile(ctx context.Context, zone, file string) (bool, error) {
	randomPart := strings.TrimPrefix(path.Base(file), filePrefix(zone, b.view))
	probe := b.zone(strings.TrimSuffix(randomPart, ".db") + ".is-written.invalid")
	err := b.rndc.AddZone(
		ctx, probe,
		[]clause.Statement{clause.Of("type", "primary"), clause.Text("file", file), clause.Of("masterfile-format", "raw")},
	)
	if refused, ok := errors.AsType[*rndc.Error](err); ok {
		return refused.Result != rndc.FileNotFound, nil
	}
	if err != nil {
		return false, err
	}
	return true, b.rndc.DelZone(ctx, probe, false)
}

// removeFile deletes a file that belongs to no zone, so that failed attempts do not fill the disk.
func (f *contentTransfer) removeFile(ctx context.Context, zone rndc.Zone, file string) {
	nowhere := peer{netip.MustParseAddrPort("127.0.0.1:9"), f.s.cfg.TSIG.Name}
	if err := f.rndc.AddZone(ctx, zone, fetchingZone(file, nowhere)); err == nil {
		_ = f.rndc.DelZone(ctx, zone, true)
	}
}
