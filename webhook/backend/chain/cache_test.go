package chain_test

import (
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/backend/chain"
	"github.com/spokedns/spokedns/webhook/backend/chain/chaintest"
	"github.com/spokedns/spokedns/webhook/backend/internal/hosted/hostedtest"
)

func TestTheCacheAgreesWithTheService(t *testing.T) {
	t.Parallel()
	url := serve(t, chaintest.New())
	cached := open(t, chain.Config{URL: url, Cache: time.Hour})
	uncached := open(t, chain.Config{URL: url})
	hostedtest.Run(t, cached, uncached, zone)
}
