package config

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/fsnotify/fsnotify"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/spokedns/spokedns/internal/textfile"
)

// quietTime is how long the directory must be unchanged before the file is read, because editors and updates of a ConfigMap need several
// steps for one change.
const quietTime = 100 * time.Millisecond

// maxReadDelay is the maximum time from the first change to reading the file, even if the directory is changed all the time, for example
// by a log file.
const maxReadDelay = time.Second

const defaultRetry = 10 * time.Second

// Reloader watches a configuration file, and calls Apply after each change. If Apply returns an error, the previous configuration stays
// active.
type Reloader struct {
	Path string
	// Applied is the active content of the file when Run is called.
	Applied []byte
	// Apply activates a content. forced is true after a signal. Then files to which the configuration refers may have changed, even if the
	// configuration has not.
	Apply func(ctx context.Context, content []byte, forced bool) error
	// IsForSuccessor, if set, reports whether a content is meant for the process that replaces this one. Such a content is ignored.
	IsForSuccessor func(content []byte) bool
	// Retry is the interval between retries of a failed Apply: a missing file or service may have become available. The default is 10 s.
	Retry time.Duration
	Log   *slog.Logger

	lastRead []byte // the content that was last read
	refused  error  // why the content in lastRead could not be applied; nil if it is active
	forced   bool   // whether a signal has requested the last reload; its retries are then forced, too
	metrics  reloadMetrics

	mu sync.Mutex // for changing refused, and for reading it outside Run
}

// Err returns why the content of the file is not active, or nil if it is.
func (r *Reloader) Err() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.refused
}

// SetErr sets the result of Err, for a program that applies the file without Run.
func (r *Reloader) SetErr(err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.refused = err
}

type reloadMetrics struct {
	total     *prometheus.CounterVec
	appliedAt prometheus.Gauge
}

// Register creates the metrics. It must be called once, before Run.
func (r *Reloader) Register(reg prometheus.Registerer) {
	r.metrics = reloadMetrics{
		total: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "spokedns_config_reload_total",
			Help: "Contents of the configuration file that were applied (success) or invalid (failure).",
		}, []string{"result"}),
		appliedAt: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "spokedns_config_last_reload_success_timestamp_seconds",
			Help: "When the active configuration was applied, in seconds since 1970.",
		}),
	}
	success := prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "spokedns_config_last_reload_success",
		Help: "1 when the current configuration file is applied, 0 when it is invalid and the previous one stays active.",
	}, func() float64 {
		if r.Err() != nil {
			return 0
		}
		return 1
	})
	// Both series are exported from the start, with the value 0.
	r.metrics.total.WithLabelValues("success")
	r.metrics.total.WithLabelValues("failure")
	r.metrics.appliedAt.SetToCurrentTime()
	reg.MustRegister(r.metrics.total, success, r.metrics.appliedAt)
}

// Run watches the file until ctx ends. A signal on hangup applies the file at once, even if it has not changed. Run returns an error if
// the file cannot be watched.
func (r *Reloader) Run(ctx context.Context, hangup <-chan os.Signal) error {
	watcher, err := fsnotify.NewWatcher()
	if err != nil {
		return fmt.Errorf("follow %s: %w", r.Path, err)
	}
	defer watcher.Close()
	// Editors and ConfigMaps replace the file, so the directory must be watched.
	if err := watcher.Add(filepath.Dir(r.Path)); err != nil {
		return fmt.Errorf("follow %s: %w", r.Path, err)
	}

	r.lastRead = r.Applied
	quiet := time.NewTimer(quietTime) // the first check is for changes since the program has read the file
	retries := time.NewTicker(cmp.Or(r.Retry, defaultRetry))
	defer retries.Stop()
	var firstChange time.Time // time of the first change since the file was last read
	scheduleRead := func() {
		if firstChange.IsZero() {
			firstChange = time.Now()
		}
		deadline := firstChange.Add(maxReadDelay)
		quiet.Reset(min(quietTime, time.Until(deadline)))
	}
	for {
		select {
		case <-ctx.Done():
			return nil
		case _, ok := <-watcher.Events:
			if !ok {
				return nil
			}
			scheduleRead()
		case err := <-watcher.Errors:
			r.Log.Warn("changes of the configuration may not be detected", "file", r.Path, "error", err)
			scheduleRead()
		case <-quiet.C:
			firstChange = time.Time{}
			r.reload(ctx, onlyIfChanged)
		case <-retries.C:
			r.retry(ctx)
		case <-hangup:
			r.Log.Info("asked to reload the configuration", "file", r.Path)
			r.reload(ctx, evenIfUnchanged)
		}
	}
}

// Values for the parameter forced of reload.
const (
	onlyIfChanged   = false
	evenIfUnchanged = true
)

// reload reads the file, and applies it if it has changed or forced is true.
func (r *Reloader) reload(ctx context.Context, forced bool) {
	content, err := textfile.Read(r.Path)
	isUnchanged := err == nil && bytes.Equal(content, r.lastRead)
	if isUnchanged && !forced {
		return // another file in the directory has changed
	}
	r.forced = forced
	if err == nil {
		err = r.activate(ctx, content)
	}
	r.recordResult(content, err)
}

// retry calls Apply again after an error, because a missing file or service may be available now.
func (r *Reloader) retry(ctx context.Context) {
	if r.refused == nil {
		return
	}
	content, err := textfile.Read(r.Path)
	if err == nil {
		err = r.activate(ctx, content)
	}
	isReportedAlready := err != nil && err.Error() == r.refused.Error()
	if !isReportedAlready {
		r.recordResult(content, err)
	}
}

// errAlreadyActive is returned by activate if the content is already active.
var errAlreadyActive = errors.New("in use already")

// errForSuccessor is returned by activate for a content that IsForSuccessor selects.
var errForSuccessor = errors.New("meant for the next process")

// activate calls Apply. Unless the reload is forced, it skips the active content, to which an invalid file may have been changed back.
func (r *Reloader) activate(ctx context.Context, content []byte) error {
	r.lastRead = content
	if bytes.Equal(content, r.Applied) && !r.forced {
		return errAlreadyActive
	}
	if r.IsForSuccessor != nil && r.IsForSuccessor(content) {
		return errForSuccessor
	}
	return r.Apply(ctx, content, r.forced)
}

// recordResult stores, logs and counts the result of reading and activating a content.
func (r *Reloader) recordResult(content []byte, err error) {
	if errors.Is(err, errForSuccessor) {
		r.SetErr(nil)
		r.Log.Info("the new configuration is for the pod that replaces this one, and the previous one stays active until then", "file", r.Path)
		return
	}
	if errors.Is(err, errAlreadyActive) {
		r.SetErr(nil)
		r.Log.Info("the configuration file has the active configuration again", "file", r.Path)
		return
	}

	r.SetErr(err)
	if err != nil {
		r.Log.Error("the new configuration is invalid, and the previous one stays active", "file", r.Path, "error", err)
		r.metrics.total.WithLabelValues("failure").Inc()
		return
	}

	r.Applied = content
	r.metrics.total.WithLabelValues("success").Inc()
	r.metrics.appliedAt.SetToCurrentTime()
	r.Log.Info("new configuration applied", "file", r.Path)
}
