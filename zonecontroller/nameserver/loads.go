package nameserver

import (
	"cmp"
	"context"
	"slices"
	"strings"
)

// LoadEvidence is how a running primary shows that it has loaded a zone's file again. It is zero if the server does not show that.
type LoadEvidence struct {
	LastLoaded      string // changes with each load, and not with updates
	JournalsUpdates bool   // incremental transfers contain all updates, and never the changes of a load
}

// LoadEvidence asks the control channel how a load of the zone's file can be distinguished from updates.
func (s *Server) LoadEvidence(ctx context.Context, zone string) (evidence LoadEvidence, _ error) {
	err := s.runForZone(ctx, zone, func(ctx context.Context, zone string) (err error) {
		evidence, err = s.control.loadEvidence(ctx, zone)
		return err
	})
	return evidence, err
}

func (b *bind) loadEvidence(ctx context.Context, zone string) (LoadEvidence, error) {
	status, err := b.rndc.ZoneStatus(ctx, b.zone(zone))
	return bindLoadEvidence(status), err
}

// bindLoadEvidence never relies on the journal. With ixfr-from-differences or inline-signing, the journal contains the changes of a load.
// And because of max-ixfr-ratio, BIND sends a small zone completely even after a single update.
func bindLoadEvidence(status map[string]string) LoadEvidence {
	isOfSignedCopy := status["signed serial"] != "" || status["inline signing"] == "yes" // a load does not change the time of that copy
	if isOfSignedCopy || !slices.Contains([]string{"primary", "master"}, status["type"]) {
		return LoadEvidence{}
	}
	return LoadEvidence{LastLoaded: status["last loaded"]}
}

func (k *knotd) loadEvidence(ctx context.Context, zone string) (LoadEvidence, error) {
	section, err := k.tool.Section(ctx, "zone["+zone+"]")
	if err != nil || section == nil {
		return LoadEvidence{}, err
	}
	template, err := k.tool.Section(ctx, "template["+cmp.Or(strings.Join(section["template"], ""), "default")+"]")
	if err != nil {
		return LoadEvidence{}, err
	}
	return knotLoadEvidence(section, template), nil
}

// knotLoadEvidence relies on the journal, because Knot reports no time of a load.
func knotLoadEvidence(zone, template map[string][]string) LoadEvidence {
	isUnsetOr := func(item string, values ...string) bool {
		value := cmp.Or(strings.Join(zone[item], " "), strings.Join(template[item], " "))
		return value == "" || slices.Contains(values, value)
	}
	sendsJournal := isUnsetOr("journal-content", "changes", "all") && isUnsetOr("provide-ixfr", "on")
	return LoadEvidence{JournalsUpdates: sendsJournal && isUnsetOr("zonefile-load", "whole", "none") && isUnsetOr("master")}
}

func (e *unmanaged) loadEvidence(context.Context, string) (LoadEvidence, error) {
	return LoadEvidence{}, nil
}
