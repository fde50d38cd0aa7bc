package clouddns_test

import (
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/backend/internal/hosted/hostedtest"
)

func TestTheCacheAgreesWithTheService(t *testing.T) {
	t.Parallel()
	_, c := started(t)
	other := opened(t, c)
	c.Cache = time.Hour
	hostedtest.Run(t, opened(t, c), other, zone)
}
