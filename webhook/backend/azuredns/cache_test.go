package azuredns_test

import (
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/backend/azuredns/azurednstest"
	"github.com/spokedns/spokedns/webhook/backend/internal/hosted/hostedtest"
)

func TestTheCacheAgreesWithTheService(t *testing.T) {
	t.Parallel()
	a := start(t, azurednstest.Options{})
	a.AddZone(sub, group, "zone.example", azurednstest.Public)
	c := a.config()
	c.Cache = time.Hour
	cached, uncached := a.open(t, c), a.open(t, a.config())
	hostedtest.Run(t, cached, uncached, "zone.example")
}
