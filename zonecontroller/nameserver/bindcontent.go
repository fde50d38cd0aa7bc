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
	config  ZoneConfig
	content Content
	desired func(file string) []clause.Statement // returns the final configuration of the zone
	offered *seed.Offer                          // nil until offer is called
}

func (t *contentTransfer) release() {
	if t.offered != nil {
		t.offered.Release()
	}
}

// offer requests the content once, and offers it for transfer.
func (t *contentTransfer) offer(ctx context.Context) error {
	if t.offered != nil {
		return nil
	}
	var err error
	t.offered, err = t.server.offer(ctx, t.config.Zone, t.content)
	return err
}

// fill creates the zone as a secondary of the seed, the controller's server for initial content, and waits until the transfer is complete.
// Until then, BIND answers SERVFAIL.
func (t *contentTransfer) fill(ctx context.Context) error {
	// Test the TSIG key with a signed query first. During the transfer, a server without the key would only report that in its log.
	_, queryErr := t.server.dns.SOA(ctx, t.config.Zone)
	if err := t.server.dnsError(queryErr); err != nil {
		return err
	}
	if err := t.offer(ctx); err != nil {
		return err
	}
	from, err := t.server.seedAddr(ctx)
	if err != nil {
		return err
	}
	conf := fetchingZone(newFile(t.config.Zone, t.view), peer{from, t.server.cfg.TSIG.Name})
	if err := t.addSecondary(ctx, t.bind.zone(t.config.Zone), conf); err != nil {
		return err
	}
	if err := t.awaitTransfer(ctx); err != nil {
		return &Unfetched{t.server.cfg.Name, t.config.Zone, []string{t.server.cfg.Seed.Address()}, err}
	}
	return nil
}

// awaitTransfer waits until the offered content was transferred, and then until the server serves it.
func (t *contentTransfer) awaitTransfer(ctx context.Context) error {
	wait, cancel := context.WithTimeout(ctx, t.server.cfg.Timeout)
	defer cancel()
	select {
	case <-t.offered.Fetched():
		return t.server.awaitZone(ctx, t.config.Zone, t.server.cfg.Timeout)
	case <-wait.Done():
		return context.Cause(wait)
	}
}

// promote changes the zone to a primary with the transferred file. The server writes that file some time after it has
// started to answer, and not at all if the zone is deleted before.
func (t *contentTransfer) promote(ctx context.Context, conf []clause.Statement) error {
	file := fileOf(conf)
	if err := t.awaitFile(ctx, file); err != nil {
		return err
	}
	isFromEarlierAttempt := t.offered == nil
	if isFromEarlierAttempt { // the file may be the only copy of the content, so the zone must not be deleted
		return t.reopen(ctx, conf)
	}
	return t.recreateAsPrimary(ctx, file)
}

// recreateAsPrimary deletes the secondary zone, and adds a primary zone with the same file. If the server refuses it, the file is removed.
func (t *contentTransfer) recreateAsPrimary(ctx context.Context, file string) error {
	zone := t.bind.zone(t.config.Zone)
	if err := t.delete(ctx, zone, keepFiles); err != nil {
		return err
	}
	err := t.rndc.AddZone(ctx, zone, t.desired(file))
	var refused *rndc.Error
	if !errors.As(err, &refused) {
		return err
	}
	t.removeFile(ctx, zone, file)
	if refused.Result == rndc.NotFound || refused.Result == rndc.FileNotFound {
		return err // the content is not the reason
	}
	return fmt.Errorf("%s does not accept the content of zone %s; its log names the record: %w", t.server.cfg.Name, t.config.Zone, err)
}

// reopen tells the server to create the zone again from its existing file. The configuration always contains the zone, so
// that the file is not lost after an interruption. However, the server has to read its whole configuration.
func (t *contentTransfer) reopen(ctx context.Context, conf []clause.Statement) error {
	next := withExistingState(t.desired(fileOf(conf)), conf, t.config)
	if err := t.rndc.ModZone(ctx, t.bind.zone(t.config.Zone), next); err != nil {
		return err
	}
	return t.rndc.Reconfig(ctx)
}

// awaitFile polls until the server has written the zone's file. Once the backoff is at its maximum, it also tells the server to write it.
func (t *contentTransfer) awaitFile(ctx context.Context, file string) error {
	ctx, cancel := context.WithTimeout(ctx, t.server.cfg.Timeout)
	defer cancel()
	pauses := sleep.Doubling(firstPause, longestPause)
	for {
		if exists, err := t.hasFile(ctx, t.config.Zone, file); exists || err != nil {
			return err
		}
		pause := pauses.Step()
		if err := sleep.For(ctx, pause); err != nil {
			return fmt.Errorf("%s does not write zone %s into its file %s: %w", t.server.cfg.Name, t.config.Zone, file, err)
		}
		if pause == longestPause {
			if err := t.rndc.Sync(ctx, t.bind.zone(t.config.Zone)); err != nil {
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
	return true, b.rndc.DelZone(ctx, probe, keepFiles) // the server has unexpectedly accepted the probe zone
}

// removeFile deletes a file that belongs to no zone, so that failed attempts do not fill the disk.
func (t *contentTransfer) removeFile(ctx context.Context, zone rndc.Zone, file string) {
	// BIND deletes a file only together with a zone, so add a zone whose primary is the discard port.
	nowhere := peer{netip.MustParseAddrPort("127.0.0.1:9"), t.server.cfg.TSIG.Name}
	if err := t.rndc.AddZone(ctx, zone, fetchingZone(file, nowhere)); err == nil {
		_ = t.rndc.DelZone(ctx, zone, deleteFiles)
	}
}
