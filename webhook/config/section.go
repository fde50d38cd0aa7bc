package config

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/setting"
)

// Settings are the settings of one backend: a pointer to a struct with yaml tags.
type Settings interface {
	// Validate reports each invalid setting as a *setting.Error.
	Validate() error
}

// ZoneLearner marks the settings of a backend that can list its zones, so that a view does not need to configure them.
type ZoneLearner interface {
	Settings
	LearnsZones()
}

// zoneFinder marks the settings of a backend that implements backend.ZoneFinder.
type zoneFinder interface{ FindsZones() }

// Kinds are the available backends: by name, a function that returns their settings with zero values.
type Kinds map[string]func() Settings

// New returns the default settings of a kind. The error for an unknown kind lists the available ones.
func (k Kinds) New(kind string) (Settings, error) {
	fresh, ok := k[kind]
	if !ok {
		return nil, fmt.Errorf("this build has no such backend; it has %s. external-dns's providers are used with chain: {provider: NAME}", k)
	}
	s := fresh()
	setting.Defaults(s)
	setting.SetAutomatic(s, func(any) bool { return false })
	return s, nil
}

// String returns a list of the kinds.
func (k Kinds) String() string { return strings.Join(slices.Sorted(maps.Keys(k)), ", ") }

// Section configures the backend of a view. In YAML, it is a mapping whose only key is the kind, with the settings of the kind as its
// value:
//
//	backend:
//	  etcd: {endpoints: ["http://127.0.0.1:2379"]}
type Section struct {
	Kind     string
	Settings Settings
}

// Title returns the DNS service in the words of the user, for messages.
func (s Section) Title() string {
	if named, ok := s.Settings.(interface{ Title() string }); ok {
		return named.Title()
	}
	return s.Kind
}

// Equal reports whether both have the same kind and the same settings.
func (s Section) Equal(o Section) bool {
	return s.Kind == o.Kind && reflect.DeepEqual(s.Settings, o.Settings)
}

// SharesZones reports whether zones with the same name are the same zone in both backends, even if their keys or timeouts differ.
func (s Section) SharesZones(o Section) bool {
	mine, hasPlaces := s.Settings.(placed)
	theirs, otherHasPlaces := o.Settings.(placed)
	if s.Kind != o.Kind || !hasPlaces || !otherHasPlaces {
		return s.Settings != nil && s.Equal(o)
	}
	places := theirs.Places()
	return slices.ContainsFunc(mine.Places(), func(place string) bool { return slices.Contains(places, place) })
}

// placed is implemented by settings that can name their places: where the zones are stored, such as the addresses of servers.
type placed interface{ Places() []string }

// Place returns a text that is the same for backends with the same zones, whatever their keys and timeouts are.
func (s Section) Place() string {
	if settings, ok := s.Settings.(placed); ok {
		places := slices.Sorted(slices.Values(settings.Places()))
		return s.Kind + " " + strings.Join(places, " ")
	}
	return s.Kind
}
