package clouddns_test

import (
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/backend/internal/hosted/hostedtest"
)

func TestTheCacheAgreesWithTheService(t *testing.T) {
	t.Parallel()
	_, c := startFake(t)
	other := openBackend(t, c)
	c.Cache = time.Hour
	hostedtest.Run(t, openBackend(t, c), other, zone)
}
