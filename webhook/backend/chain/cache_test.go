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
	hostedtest.Run(t, open(t, chain.Config{URL: url, Cache: time.Hour}), open(t, chain.Config{URL: url}), zone)
}
