package server

import (
	"context"
	"sync"
	"sync/atomic"

	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/server/commandline"
	"github.com/spokedns/spokedns/webhook/view/immediate"
)

// ownPod is what the webhook knows about the external-dns in its pod. Only the pod has all flags: a patch or an admission webhook can
// change what the chart has set.
type ownPod struct {
	predict atomic.Pointer[commandline.Predict] // nil until the pod has been read
	failure atomic.Pointer[error]               // of the last attempt
}

// read tries to read the pod until that succeeds, or ctx ends. Its flags never change.
func (o *ownPod) read(ctx context.Context, read commandline.ReadExternalDNS, cluster *rest.Config) {
	for failures := 0; read != nil; failures++ {
		predict, err := read(ctx, cluster)
		if err == nil {
			o.predict.Store(&predict)
			return
		}
		if o.failure.Store(&err); sleep.For(ctx, sleep.Doubled(updateInterval, 10*longestBackoff, failures)) != nil {
			return
		}
	}
}

// predictionFor returns view.Config.Prediction.
func (o *ownPod) predictionFor(f *config.File) func() immediate.Prediction {
	known := sync.OnceValue(func() immediate.Prediction { return (*o.predict.Load())(f) })
	return func() immediate.Prediction {
		if o.predict.Load() != nil {
			return known()
		}
		if err := o.failure.Load(); err != nil {
			return immediate.Prediction{WhyUnknown: "the webhook cannot read the flags of external-dns from its pod: " + (*err).Error()}
		}
		return immediate.Prediction{WhyUnknown: "the webhook has not read its pod yet"}
	}
}
