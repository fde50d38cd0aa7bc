package page

import (
	"context"
	"net/http"

	"github.com/spokedns/spokedns/webhook/status"
)

// nameServerAsker is a Source that can also query the servers in the NS records of a zone.
type nameServerAsker interface {
	AskNameServers(ctx context.Context, names []status.Name)
}

// askNameServers queries the zones' name servers only if the URL has the parameter nameServers,
// because an unreachable server delays the response.
func askNameServers(r *http.Request, s Source, names []status.Name) {
	if asker, ok := s.(nameServerAsker); ok && r.URL.Query().Has("nameServers") {
		ctx, cancel := context.WithTimeout(r.Context(), queryTimeout)
		defer cancel()
		asker.AskNameServers(ctx, names)
	}
}
