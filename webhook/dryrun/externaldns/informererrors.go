package externaldns

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"
	"github.com/go-logr/logr/funcr"
	"k8s.io/klog/v2"

	"github.com/spokedns/spokedns/internal/sleep"
)

// informerLog is the log of all informers, and remembers the last error.
type informerLog struct {
	logr.LogSink
	last *atomic.Value
}

// informerErrors returns a variable that always has the last error of any informer since this call, as a string, or "" if there is none.
//
// Informers report errors only to klog, which has one logger per process. Informers of an earlier external-dns may still use that logger,
// so the first call installs it, and later calls only reset the variable.
func informerErrors() (last *atomic.Value) {
	log, isInstalled := klog.Background().GetSink().(informerLog)
	if !isInstalled {
		log.last = new(atomic.Value)
		log.LogSink = funcr.New(func(_, args string) { log.last.Store(args) }, funcr.Options{}).GetSink()
		klog.SetLoggerWithOptions(logr.New(log), klog.ContextualLogger(true))
	}
	log.last.Store("")
	return log.last
}

var errForbidden = errors.New("a permission is missing")

// whenForbidden calls cancel once the last error says that an informer may not list its objects. It watches until stop is called.
func whenForbidden(last *atomic.Value, cancel context.CancelCauseFunc) (stop func()) {
	const interval = 50 * time.Millisecond
	forbidden := regexp.MustCompile(`failed to list \S+ (.* is forbidden: .*?[^\\])" "`)
	ctx, stop := context.WithCancel(context.Background())
	go func() {
		for sleep.For(ctx, interval) == nil {
			if m := forbidden.FindStringSubmatch(fmt.Sprint(last.Load())); m != nil {
				cancel(fmt.Errorf("%w: %s", errForbidden, strings.ReplaceAll(m[1], `\"`, `"`)))
			}
		}
	}()
	return stop
}
