package config

import (
	"fmt"

	"github.com/spokedns/spokedns/webhook/setting"
)

// Doubts returns all warnings, as setting.Error values: valid settings that are probably mistakes.
func (f *File) Doubts() []error {
	errs := setting.Errors(f.Policy().Doubts())
	for i, v := range f.Views {
		if advice := f.PrivateAddressAdvice(v); advice != "" && len(v.Rules) == 0 {
			errs.Add(fmt.Sprintf("views[%d].rules", i), "",
				"view "+v.Name+" has neither rules nor addresses, so it publishes internal names and private addresses, too. "+advice)
		}
	}
	return errs
}
