package nameserver

import (
	"context"
	"fmt"
	"strings"

	"github.com/spokedns/spokedns/internal/shell"
)

// Frozen is the error for a zone whose updates an administrator has suspended.
type Frozen struct {
	Zone    string
	Command string // ends the freeze
}

// Error contains the command.
func (e *Frozen) Error() string {
	return fmt.Sprintf("zone %s is frozen, so the server answers for it, but accepts no changes; "+
		"when nobody edits its file any more, run `%s` on the server", e.Zone, e.Command)
}

// CheckFrozen returns a *Frozen if the control channel reports that a zone is frozen. After other errors, that is unknown.
func (s *Server) CheckFrozen(ctx context.Context, zone string) error {
	return s.runForZone(ctx, zone, func(ctx context.Context, zone string) error {
		command, err := s.control.thawCommand(ctx, zone)
		if err != nil || command == "" {
			return err
		}
		return &Frozen{zone, command}
	})
}

func (b *bind) thawCommand(ctx context.Context, zone string) (string, error) {
	status, err := b.rndc.ZoneStatus(ctx, b.zone(zone))
	if err != nil || status["frozen"] != "yes" {
		return "", err
	}
	command := "rndc thaw " + shell.Quote(zone)
	if b.view != "" {
		command += " IN " + shell.Quote(b.view)
	}
	return command, nil
}

func (k *knotd) thawCommand(ctx context.Context, zone string) (string, error) {
	status, err := k.tool.Run(ctx, "zone-status", zone, "+freeze")
	if err != nil || !strings.Contains(status, " freeze: yes") {
		return "", err
	}
	return "knotc zone-thaw " + shell.Quote(zone), nil
}

func (e *unmanaged) thawCommand(context.Context, string) (string, error) { return "", nil }
