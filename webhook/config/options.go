package config

import (
	"errors"
	"fmt"
	"log/slog"
	"net"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/claim"
)

// Options are all settings except views, targets, overrides and names. Each can be set in the file, by a flag, and by an environment
// variable.
type Options struct {
	DryRun      bool             `yaml:"dryRun" negatable:"" group:"Safety" help:"Work everything out and log it, but write nothing. external-dns does not pass its own --dry-run on to webhooks."`
	Heartbeat   *bool            `yaml:"heartbeat" negatable:"" group:"Safety" help:"Write a TXT record to each zone in which the cluster has names, twice an hour. It shows other clusters that this one runs, so that takeover and a cluster with a copied owner ID do not delete its names. Default: true with the registry txt, an owner ID and kubernetes.enabled."`
	Rails       Rails            `yaml:"rails" embed:"" group:"Safety"`
	Failover    bool             `yaml:"failover" default:"true" negatable:"" group:"Failover" help:"Publish new names, and the new address of a site or an object, as soon as they are known, without waiting for external-dns's next synchronization."`
	ExternalDNS ownership.Config `yaml:"externalDNS" embed:"" prefix:"external-dns-" group:"Failover"`
	Server      Server           `yaml:"server" embed:"" group:"Serving"`
	Kubernetes  Kubernetes       `yaml:"kubernetes" embed:"" group:"Kubernetes"`
	Log         Log              `yaml:"log" embed:"" prefix:"log-" group:"Logging"`
}

// WritesHeartbeat returns Heartbeat, or its default.
func (o *Options) WritesHeartbeat() bool {
	if o.Heartbeat != nil {
		return *o.Heartbeat
	}
	return o.ExternalDNS.Registry == "txt" && o.ExternalDNS.TXTOwnerID != "default" && o.Kubernetes.Enabled
}

// Server configures the HTTP servers and the election. Changes require a restart.
type Server struct {
	Listen        string        `yaml:"listen" default:"127.0.0.1:8888" placeholder:"HOST:PORT" help:"Address of the webhook protocol. external-dns in the same pod finds it at the default."`
	MetricsListen string        `yaml:"metricsListen" default:":8080" placeholder:"HOST:PORT" help:"Address of /metrics, /healthz and /readyz."`
	MaxWait       time.Duration `yaml:"maxWait" default:"10s" placeholder:"TIME" help:"How long a request of external-dns waits while nothing changes. So it synchronizes as soon as there is something to do, not at the next --interval; 0s: no waiting. It is halved if external-dns times out first, twice in a row."`
	IdleWait      time.Duration `yaml:"idleWait" placeholder:"TIME" help:"How long a request of external-dns waits at most in a large cluster without changes: 3 seconds for every 1,000 names. Requires externalDNSFilters.sources with only watched kinds. The chart sets 5m; 0s: as long as maxWait. external-dns exits unless its --webhook-provider-read-timeout is longer."`
	StandbyWait   time.Duration `yaml:"standbyWait" placeholder:"TIME" help:"How long a request of external-dns waits while another replica leads; default: maxWait. external-dns's --webhook-provider-read-timeout must be longer."`
	PagesListen   string        `yaml:"pagesListen" placeholder:"HOST:PORT" help:"Address at which every client can read the pages that show all names and zones; it can equal metricsListen. Default: the port of /metrics, but only on loopback, as with kubectl port-forward."`
	Lease         string        `yaml:"lease" placeholder:"NAME" help:"Lease in the pod's namespace that elects the one replica that writes; the others stand by. Without it, run one replica only."`
	SingleReplica bool          `yaml:"singleReplica" help:"No other replica runs, except while this one is replaced. So it continues to write when it cannot renew the Lease, until another one has taken it."`
	StateLease    string        `yaml:"stateLease" placeholder:"NAME" help:"Lease in the pod's namespace that keeps blocked deletions and unstable addresses across restarts; default: server.lease."`
	TLS           TLS           `yaml:"tls" embed:"" prefix:"tls-"`
	BasicAuth     BasicAuth     `yaml:"basicAuth" embed:"" prefix:"basic-auth-"`
}

// longestMaxWait is the maximum of Server.MaxWait.
const longestMaxWait = 12 * time.Second

// TLS configures encryption of the webhook protocol, for an external-dns that is not in the same pod.
type TLS struct {
	CertFile string `yaml:"certFile" placeholder:"FILE" help:"Certificate chain of the webhook protocol, in PEM; only needed when external-dns is not in the same pod."`
	KeyFile  string `yaml:"keyFile" placeholder:"FILE" help:"Private key of the certificate, in PEM."`
}

// BasicAuth configures HTTP Basic authentication for the webhook protocol.
type BasicAuth struct {
	Username     string `yaml:"username" placeholder:"NAME" help:"User that external-dns gives in its --webhook-provider-url."`
	PasswordFile string `yaml:"passwordFile" placeholder:"FILE" help:"File with the password."`
}

// Rails are the deletion limits, which keep names from being deleted by mistake.
type Rails struct {
	MaxDeleteShare float64       `yaml:"maxDeleteShare" default:"0.5" placeholder:"SHARE" help:"Largest share of this cluster's records in a zone, above 0 and up to 1, that may be deleted without a confirmation; 1 allows everything. Deletions that follow each other within a minute count together."`
	MaxDeleteMin   int           `yaml:"maxDeleteMin" default:"20" placeholder:"N" help:"Number of records that may be deleted without a confirmation, whatever their share."`
	DeleteAfter    time.Duration `yaml:"deleteAfter" default:"30s" placeholder:"TIME" help:"How long a name is kept after no object requests it any more. An object that is deleted by mistake and restored within this time keeps its name; 0s: the name is deleted at once."`
	KeepAddresses  time.Duration `yaml:"keepAddresses" default:"1h" placeholder:"TIME" help:"How long a name keeps its address when its object has lost it, for example while a load balancer is replaced; 0s: not at all. A rewritten name stays as long as its object exists."`
	LeaveOutAfter  time.Duration `yaml:"leaveOutAfter" default:"5m" placeholder:"TIME" help:"Time without a heartbeat after which a cluster's records are removed from shared names; below 5m it must be the same in all clusters."`
}

// Kubernetes configures which objects the webhook watches, and in which cluster.
type Kubernetes struct {
	Enabled    bool   `yaml:"enabled" name:"kubernetes" default:"true" negatable:"" help:"Watch the objects that request names. Without it, rules only have what external-dns reports: kind, namespace and name."`
	Kubeconfig string `yaml:"kubeconfig" name:"kubeconfig" placeholder:"FILE" help:"Kubeconfig of the cluster; not needed inside it."`
	Context    string `yaml:"context" name:"context" aliases:"kube-context" env:"KUBE_CONTEXT" placeholder:"NAME" help:"Context of the kubeconfig; default: its current one."`
	// An empty list means no kinds. The default only applies if the list is not set.
	Kinds []string `yaml:"kinds" name:"kube-kinds" default:"all" placeholder:"KIND" help:"Kinds to watch, as rules name them, and what their names depend on. Names of objects of other kinds are held."`
	// The chart sets this if it does not create the roles.
	OptionalKinds []string `yaml:"optionalKinds" name:"kube-optional-kinds" placeholder:"KIND" help:"Kinds to watch only if the permission exists: route, httpproxy, routegroup, tcpingress or host. Not needed for those of externalDNSFilters.sources."`
	// external-dns reads annotations with one prefix. If none is set, both of its own default prefixes are accepted.
	AnnotationPrefix string `yaml:"annotationPrefix" name:"kube-annotation-prefix" placeholder:"PREFIX/" help:"The --annotation-prefix of external-dns; not needed for external-dns.kubernetes.io/ and external-dns.alpha.kubernetes.io/."`
}

const allKinds = "all"

// Watched returns the selected kinds. It never returns nil.
func (k Kubernetes) Watched() []string {
	if slices.Contains(k.Kinds, allKinds) {
		isUnlisted := func(kind string) bool { return !slices.Contains(k.Kinds, kind) }
		return append(claim.Kinds(), slices.DeleteFunc(claim.OptionalKinds(), isUnlisted)...)
	}
	return append([]string{}, k.Kinds...)
}

func (k Kubernetes) validate() error {
	var errs setting.Errors
	for i, kind := range k.Kinds {
		if kind != allKinds && claim.Source(kind) == "" {
			known := slices.Concat(claim.Kinds(), claim.OptionalKinds())
			errs.Add(fmt.Sprintf("kinds[%d]", i), kind, "must be all, or one of "+strings.Join(known, ", "))
		}
	}
	for i, kind := range k.OptionalKinds {
		if !slices.Contains(claim.OptionalKinds(), kind) {
			errs.Add(fmt.Sprintf("optionalKinds[%d]", i), kind, "must be one of "+strings.Join(claim.OptionalKinds(), ", "))
		}
	}
	domain, ok := strings.CutSuffix(k.AnnotationPrefix, "/")
	isValidPrefix := ok && len(validation.IsDNS1123Subdomain(domain)) == 0
	if k.AnnotationPrefix != "" && !isValidPrefix {
		errs.Add("annotationPrefix", k.AnnotationPrefix, "must be the same as in external-dns, with the slash: dns.example.org/")
	}
	return errors.Join(errs...)
}

// Log configures the log.
type Log struct {
	Level  string `yaml:"level" default:"info" enum:"debug,info,warn,error" placeholder:"LEVEL" help:"Least important level that is logged: debug, info, warn or error."`
	Format string `yaml:"format" default:"text" enum:"text,json" placeholder:"FORMAT" help:"Form of the lines: text or json."`
}

// SlogLevel returns the level for package slog.
func (l Log) SlogLevel() slog.Level {
	var level slog.Level
	_ = level.UnmarshalText([]byte(l.Level)) // cannot fail after Validate; the zero value is info
	return level
}

// Defaults returns the default options.
func Defaults() Options {
	var o Options
	setting.Defaults(&o)
	return o
}

// Validate reports all invalid options.
func (o Options) Validate() error {
	return errors.Join(
		setting.Under("server", o.Server.validateLeases(o.Kubernetes.Enabled)),
		setting.Under("server", o.Server.validate()),
		setting.Under("rails", o.Rails.validate()),
		setting.Under("kubernetes", o.Kubernetes.validate()),
		setting.Under("log", o.Log.validate()),
		setting.Under("externalDNS", o.ExternalDNS.Validate()),
	)
}

func (s Server) validateLeases(kubernetes bool) error {
	var errs setting.Errors
	for _, lease := range []struct{ field, name string }{{"lease", s.Lease}, {"stateLease", s.StateLease}} {
		switch {
		case lease.name == "":
			continue
		case !kubernetes && lease.field == "stateLease": // not an error, because the charts always set it
		case !kubernetes:
			errs.Add(lease.field, lease.name, "requires kubernetes.enabled, because the Lease is in the cluster")
		case len(validation.IsDNS1123Subdomain(lease.name)) > 0:
			errs.Add(lease.field, lease.name, "must be the name of a Lease, like external-dns")
		}
	}
	return errors.Join(errs...)
}

func (s Server) validate() error {
	var errs setting.Errors
	if s.MaxWait < 0 || s.MaxWait > longestMaxWait {
		errs.Add("maxWait", s.MaxWait, "must be a time up to 12s, because external-dns times out after 15s")
	}
	if s.IdleWait < 0 {
		errs.Add("idleWait", s.IdleWait, "must be 0s or more")
	}
	if s.StandbyWait < 0 {
		errs.Add("standbyWait", s.StandbyWait, "must be 0s or more")
	}

	errs = append(errs, checkListen("listen", s.Listen), checkListen("metricsListen", s.MetricsListen))
	if s.Listen == s.MetricsListen && s.Listen != "" {
		errs.Add("metricsListen", s.MetricsListen, "is also the address of the webhook protocol; must be another one")
	}
	switch s.PagesListen {
	case "", s.MetricsListen: // the pages have the port of /metrics
	case s.Listen:
		errs.Add("pagesListen", s.PagesListen, "is also the address of the webhook protocol; must be another one")
	default:
		errs = append(errs, checkListen("pagesListen", s.PagesListen))
	}
	if setting.IsOnlyOneSet(s.TLS.CertFile, s.TLS.KeyFile) {
		errs.Add("tls", "", "certFile and keyFile come together; give both or none")
	}
	if setting.IsOnlyOneSet(s.BasicAuth.Username, s.BasicAuth.PasswordFile) {
		errs.Add("basicAuth", "", "username and passwordFile come together; give both or none")
	}
	return errors.Join(errs...)
}

func checkListen(field, address string) error {
	_, port, err := net.SplitHostPort(address)
	if err == nil {
		_, err = strconv.ParseUint(port, 10, 16)
	}
	if err == nil {
		return nil
	}
	return &setting.Error{Field: field, Value: address, Want: "must be host:port, like 127.0.0.1:8888, or :port for every address"}
}

func (r Rails) validate() error {
	var errs setting.Errors
	isFraction := r.MaxDeleteShare > 0 && r.MaxDeleteShare <= 1 // also false for NaN
	if !isFraction {
		errs.Add("maxDeleteShare", strconv.FormatFloat(r.MaxDeleteShare, 'g', -1, 64),
			"must be a fraction above 0 and up to 1, like 0.5 for half of the names")
	}
	if r.DeleteAfter < 0 {
		errs.Add("deleteAfter", r.DeleteAfter, "must be a time like 30s, or 0s")
	}
	if r.KeepAddresses < 0 {
		errs.Add("keepAddresses", r.KeepAddresses, "must be a time like 1h, or 0s")
	}
	if r.LeaveOutAfter < time.Minute {
		errs = append(errs, &setting.Error{Field: "leaveOutAfter", Value: r.LeaveOutAfter.String(), Want: "must be a time of 1m or more"})
	}
	if r.MaxDeleteMin < 1 {
		errs.Add("maxDeleteMin", strconv.Itoa(r.MaxDeleteMin), "must be a number of records, 1 or more")
	}
	return errors.Join(errs...)
}

func (l Log) validate() error {
	var errs setting.Errors
	if !slices.Contains([]string{"debug", "info", "warn", "error"}, l.Level) {
		errs.Add("level", l.Level, "must be debug, info, warn or error")
	}
	if !slices.Contains([]string{"text", "json"}, l.Format) {
		errs.Add("format", l.Format, "must be text or json")
	}
	return errors.Join(errs...)
}

// Overlay copies options from given to o if they were set by a flag or an environment variable. isGiven receives a pointer to a field of
// given, and reports whether the field was set in this way.
func (o *Options) Overlay(given *Options, isGiven func(field any) bool) {
	overlay(reflect.ValueOf(o).Elem(), reflect.ValueOf(given).Elem(), isGiven)
}

func overlay(dst, src reflect.Value, isGiven func(field any) bool) {
	for _, f := range Fields(src.Type()) {
		from := src.FieldByIndex(f.Index)
		to := dst.FieldByIndex(f.Index)
		if isGiven(from.Addr().Interface()) {
			to.Set(from)
		} else if from.Kind() == reflect.Struct {
			overlay(to, from, isGiven)
		}
	}
}
