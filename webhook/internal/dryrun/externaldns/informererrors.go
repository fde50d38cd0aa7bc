package externaldns

import (
	"sync/atomic"

	"github.com/go-logr/logr"
	"github.com/go-logr/logr/funcr"
	"k8s.io/klog/v2"
)

// informerLog is the log of all informers, and remembers the last error.
type informerLog struct {
	logr.LogSink
	last *atomic.Value
}

// informerErrors returns the last error of informers from now on, or "" if there is none. Informers report errors only to the log. A
// process has only one such log, and informers of an earlier external-dns may still use it, so it is set once and then reused.
func informerErrors() (last *atomic.Value) {
	log, ok := klog.Background().GetSink().(informerLog)
	if !ok {
		log.last = new(atomic.Value)
		log.LogSink = funcr.New(func(_, args string) { log.last.Store(args) }, funcr.Options{}).GetSink()
		klog.SetLoggerWithOptions(logr.New(log), klog.ContextualLogger(true))
	}
	log.last.Store("")
	return log.last
}
