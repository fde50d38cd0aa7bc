package config

import (
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/setting"
)

// alias is how users write a path of the configuration.
type alias struct {
	path, written string
	below         subpaths
}

// subpaths says what becomes of the rest of a longer path.
type subpaths int

const (
	keepSubpaths subpaths = iota
	dropSubpaths          // everything below the path is generated from one value
)

// spellingBy returns the spelling that applies the first fitting alias of each list in turn. It is nil without aliases.
func spellingBy(lists ...[]alias) setting.Spelling {
	if len(slices.Concat(lists...)) == 0 {
		return nil
	}
	return func(path string) string {
		for _, aliases := range lists {
			switch i := slices.IndexFunc(aliases, func(a alias) bool { return within(path, a.path) }); {
			case i < 0:
			case aliases[i].below == dropSubpaths:
				path = aliases[i].written
			default:
				path = aliases[i].written + strings.TrimPrefix(path, aliases[i].path)
			}
		}
		return path
	}
}
