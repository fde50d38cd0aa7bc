package rfc2136

import (
	"context"
	"net"
	"sync/atomic"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136/internal/gss"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136/internal/tsig"
)

// newKey returns the key that signs the messages on a new connection, or nil.
type newKey func(ctx context.Context, conn net.Conn) (*tsig.Key, error)

// signature reads the configured files. It returns the name of the signer for error texts, and a function that returns each server's
// keys.
func (c Config) signature() (signer string, keys func(*server) newKey, err error) {
	if c.GSSTSIG.Enabled {
		user, err := c.GSSTSIG.user()
		if err != nil {
			return "", nil, setting.Under("gssTSIG", err)
		}
		login := gss.NewLogin(c.GSSTSIG.user)
		signer = user.Credentials.UserName() + "@" + user.Credentials.Domain()
		return signer, func(s *server) newKey { return c.GSSTSIG.negotiatedKey(s, login) }, nil
	}
	key, err := c.TSIG.key()
	return c.TSIG.Name, func(*server) newKey { return c.TSIG.currentKey(key) }, setting.Under("tsig", err)
}

// currentKey reads the key from its file for each connection. If the file cannot be read, for example while it is being written, the
// last key is used.
func (t TSIG) currentKey(key *tsig.Key) newKey {
	var last atomic.Pointer[tsig.Key]
	last.Store(key)
	return func(context.Context, net.Conn) (*tsig.Key, error) {
		if key, err := t.key(); err == nil {
			last.Store(key)
		}
		return last.Load(), nil
	}
}
