package server

import (
	"reflect"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/view"
)

// pairings has the last configuration that this process has used with each of its ownership settings.
type pairings map[ownership.Config]*config.File

// of returns which external-dns does not belong to a configuration. An edit of nothing but the ownership settings stops no external-dns,
// which still has the views and targets that it was started for.
func (p *pairings) of(f *config.File) view.Pairing {
	pairing := view.Pairing{IsForAnotherPod: f.IsForAnotherPod}
	for settings, former := range *p {
		publishesTheSame := reflect.DeepEqual(former.Views, f.Views) && reflect.DeepEqual(former.Targets, f.Targets)
		if settings != f.ExternalDNS && !publishesTheSame {
			pairing.Former = append(pairing.Former, ownership.New(settings))
		}
	}
	return pairing
}

func (p *pairings) add(f *config.File) {
	if *p == nil {
		*p = pairings{}
	}
	(*p)[f.ExternalDNS] = f
}
