package gandi_test

import (
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/backend/gandi"
	"github.com/spokedns/spokedns/webhook/backend/gandi/ganditest"
	"github.com/spokedns/spokedns/webhook/backend/internal/hosted/hostedtest"
)

func TestTheCacheAgreesWithTheService(t *testing.T) {
	t.Parallel()
	s := startFake(t, ganditest.Options{Domains: []string{"zone.example"}})
	hostedtest.Run(t, openBackend(t, s, gandi.Config{Cache: time.Hour}), openBackend(t, s, gandi.Config{}), "zone.example")
}
