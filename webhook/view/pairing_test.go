package view_test

import (
	"testing"
	"time"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/view"
)

// The webhook has read the configuration of another environment, while its external-dns keeps its flags.
func TestAnExternalDNSOfAnotherConfigurationChangesNothing(t *testing.T) {
	edits := map[string]func(*ownership.Config){
		"owner ID": func(c *ownership.Config) { c.TXTOwnerID = "production" },
		"prefix":   func(c *ownership.Config) { c.TXTPrefix = "_production-%{record_type}." },
	}
	for name, edit := range edits {
		for _, hasRestarted := range []bool{false, true} {
			t.Run(name, func(t *testing.T) {
				withTwoSpokes(t, func(t *testing.T, s, _ *spoke) {
					pairing := view.Pairing{Former: []ownership.Registry{ownership.New(s.ownership)}}
					if hasRestarted {
						pairing = view.Pairing{IsForAnotherPod: true}
					}
					s.change = func(c *view.Config) { c.Pairing = pairing }
					edit(&s.ownership)
					s.reload()
					s.request("a public new 10.1.0.1")
					s.expect("new", noAddress, noAddress)
					s.expectNote("external-dns runs with the owner ID or TXT prefix of another configuration")

					s.config.TXTOwnerID, s.config.TXTPrefix = s.ownership.TXTOwnerID, s.ownership.TXTPrefix
					if _, err := s.webhook.Filter(false); err != nil { // external-dns starts
						t.Fatal(err)
					}
					s.expectNote(noNotes)
					runSpokes(time.Minute, s)
					s.expect("new", hubAddress, "10.1.0.1")
				})
			})
		}
	}
}
