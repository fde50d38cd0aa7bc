package zonefile

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"syscall"
	"time"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/internal/textfile"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/internal/batchwrite"
)

// settleTime is how long a changed file must stay the same before it is parsed, because another program may still be writing it.
const settleTime = 20 * time.Millisecond

// raw is empty: a zone file has no data about an RRset other than its values.
type raw struct{}

type (
	entry = batchwrite.Record[raw]
	edit  = batchwrite.Edit[raw]
)

// zone implements batchwrite.Service for a zone file during one call. All changes of a call are written at once.
type zone struct {
	*Backend
	op, name, path string
	units          map[backend.Key]string // Change.Unit of the changes
}

// read returns the current content of the file.
func (z *zone) read(ctx context.Context) (*content, error) {
	var last *content // it is not parsed
	for {
		served, ownership, err := z.readFiles()
		if err != nil {
			return nil, err
		}
		isCurrent := func(c *content) bool {
			return bytes.Equal(served, c.served.bytes) && bytes.Equal(ownership, c.ownership.bytes)
		}
		if known, ok := z.known.Load(z.name); ok && isCurrent(known.(*content)) {
			return known.(*content), nil
		}
		if hasSettled := last != nil && isCurrent(last); hasSettled {
			c, err := z.parse(served, ownership)
			if err == nil {
				z.known.Store(z.name, c)
			}
			return c, err
		}
		last = &content{served: file{bytes: served}, ownership: file{bytes: ownership}}
		if err := sleep.For(ctx, settleTime); err != nil {
			return nil, err
		}
	}
}

// readFiles returns the text of the zone file, and that of its ownership file.
func (z *zone) readFiles() (served, ownership []byte, err error) {
	served, err = textfile.Raw(z.path)
	switch isMissing := errors.Is(err, fs.ErrNotExist); {
	case isMissing && z.cfg.LocalServer != "": // only Create and Send write, so that plan changes nothing
		served = z.firstContent()
	case isMissing:
		return nil, nil, fmt.Errorf("%w; %s", err, minimalZone)
	case err != nil:
		return nil, nil, err
	}
	ownership, err = textfile.Raw(z.ownershipPath())
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	return served, ownership, err
}

// Form implements batchwrite.Service.
func (z *zone) Form(c backend.Change) (backend.Change, error) {
	return batchwrite.Formed(z.limits, z.name, c)
}

// Encode implements batchwrite.Service.
func (z *zone) Encode(*backend.RRset) raw { return raw{} }

// At implements batchwrite.Service.
func (z *zone) At(ctx context.Context, name string, _ []string, _ []entry) ([]entry, error) {
	all, err := z.All(ctx)
	if err != nil {
		return nil, err
	}
	return all.Names[name], nil
}

// All implements batchwrite.Service.
func (z *zone) All(ctx context.Context) (*batchwrite.Content[raw], error) {
	c, err := z.read(ctx)
	if err != nil {
		return nil, z.fail(err)
	}
	return c.Content, nil
}

// Cost implements batchwrite.Service.
func (z *zone) Cost(edit) batchwrite.Cost { return batchwrite.Cost{} }

// Send implements batchwrite.Service. The RRsets to be replaced must still be in the file. Other records may have changed.
func (z *zone) Send(ctx context.Context, edits []edit) error {
	if err := z.create(ctx); err != nil {
		return err
	}
	ownership := &ownershipUpdate{path: z.ownershipPath()}
	return ownership.end(replace(ctx, z.path, func() (old, text []byte, err error) {
		if err := ownership.lock(ctx, z.cfg); err != nil {
			return nil, nil, err
		}
		current, err := z.read(ctx)
		if err != nil {
			return nil, nil, err
		}
		if slices.ContainsFunc(edits, func(e edit) bool { return !e.AppliesTo(current.Names[e.Key().Name]) }) {
			return nil, nil, errChanged
		}
		next, err := z.applyEdits(current, edits, serialAfter(current.serial, time.Now()))
		if err != nil {
			return nil, nil, err
		}
		z.known.Store(z.name, next) // if the write fails, the file differs and is parsed again
		return current.served.bytes, next.served.bytes, ownership.begin(&current.ownership, &next.ownership, edits)
	}))
}

// Refusal implements batchwrite.Service.
func (z *zone) Refusal(err error, _ []edit) batchwrite.Refusal {
	switch {
	case errors.Is(err, errChanged):
		return batchwrite.Refusal{Reason: batchwrite.Stale, Kind: backend.Temporary, Err: err}
	case errors.As(err, new(*tooLarge)):
		return batchwrite.Refusal{Reason: batchwrite.Full, Err: err}
	case errors.Is(err, errUnfit):
		return batchwrite.Refusal{Reason: batchwrite.Unfit, Kind: backend.Rejected, Err: err}
	}
	return batchwrite.Refusal{Reason: batchwrite.Closed, Kind: kindOf(err), Err: err}
}

func (z *zone) fail(err error) error {
	return &backend.Error{Kind: kindOf(err), Op: z.op, Zone: z.name, Err: err}
}

func kindOf(err error) backend.Kind {
	var syntax *dns.ParseError
	switch {
	case errors.Is(err, fs.ErrPermission), errors.Is(err, syscall.EROFS):
		return backend.Denied
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, errContent), errors.Is(err, textfile.ErrUnfit), errors.As(err, &syntax):
		return backend.Rejected
	}
	return backend.Temporary
}
