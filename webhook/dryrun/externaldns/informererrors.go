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
