package simulation

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	core "k8s.io/api/core/v1"

	"github.com/spokedns/spokedns/ipcontroller/wanip"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/server/commandline"
)

// stage is a cluster on which a scenario causes a problem.
type stage struct {
	*cluster
	t       *testing.T
	world   world
	network *network
	service atomic.Pointer[serviceBehavior]
	edit    func(*config.File) // of the configuration of world; it can be nil
	other   *stage             // another cluster with the same zones; it can be nil

	webhook         *replica // nil while the cluster is stopped
	stopExternalDNS func()   // nil while external-dns is stopped
	stopInformers   context.CancelFunc

	flaps int // how often the site has moved in wait; 0: it does not

	eventsMu sync.Mutex
	events   []core.Event
}

// newStage starts a cluster with the zones of a network.
func newStage(t *testing.T, h *history, identity string, n *network) *stage {
	s := &stage{t: t, world: h.worlds()[0], network: n}
	s.world.identity, s.world.faults = identity, map[fault]bool{}
	s.service.Store(&serviceBehavior{})
	n.wrap = func(server *dnsServer) backend.Backend { return &moodyService{server, &s.service} }
	h.Installation.StateLease = true
	s.install(h)
	t.Cleanup(s.stop)
	return s
}

// install starts both programs with the flags of a history.
func (s *stage) install(h *history) {
	former := s.cluster
	if former != nil {
		s.stop()
		s.stopInformers()
	}
	var ctx context.Context
	ctx, s.stopInformers = context.WithCancel(s.t.Context())
	s.cluster = newCluster(ctx, h, slog.New(slog.DiscardHandler))
	s.api.dnsNames = map[string]json.RawMessage{}
	if former != nil {
		s.api.leases, s.api.lastUID, s.api.dnsNames = former.api.leases, former.api.lastUID, former.api.dnsNames
	}
	s.api.onEvent = func(event core.Event) {
		s.eventsMu.Lock()
		defer s.eventsMu.Unlock()
		s.events = append(s.events, event)
	}
	s.start()
}

func (s *stage) configuration() *config.File {
	f := s.file(s.world.config)
	if s.edit != nil {
		s.edit(f)
	}
	return f
}

func (s *stage) start() {
	s.setWorld(s.world)
	s.webhook = s.startWebhook(s.t.Context(), s.network, s.configuration(), s.log)
	synctest.Wait()
	s.startExternalDNS()
}

func (s *stage) stop() {
	if s.webhook != nil {
		s.pauseExternalDNS()
		s.webhook.stop()
		synctest.Wait()
		s.webhook = nil
	}
}

func (s *stage) startExternalDNS() {
	s.pauseExternalDNS()
	s.connect(func() http.Handler { return s.webhook.handler }, 0)
	ctx, cancel := context.WithCancel(s.t.Context())
	var externalDNS sync.WaitGroup
	externalDNS.Go(func() { s.synchronize(ctx, s.Installation.interval()) })
	s.stopExternalDNS = func() {
		cancel()
		externalDNS.Wait()
	}
}

func (s *stage) pauseExternalDNS() {
	if s.stopExternalDNS != nil {
		s.stopExternalDNS()
		s.stopExternalDNS = nil
	}
}

// wait lets time pass, in which ipcontroller confirms the site's address.
func (s *stage) wait(d time.Duration) {
	before := time.Now().Truncate(wanip.Heartbeat)
	const flapInterval = 10 * time.Second
	for ; s.flaps > 0 && d >= flapInterval; d -= flapInterval {
		s.flaps++
		s.world = s.world.after(step{Move: &move{"site", []string{fmt.Sprint("93.184.217.", s.flaps%250)}}}, len(s.world.objects))
		s.setWorld(s.world)
		time.Sleep(flapInterval)
	}
	time.Sleep(d)
	synctest.Wait()
	if !before.Equal(time.Now().Truncate(wanip.Heartbeat)) {
		s.setWorld(s.world)
	}
}

// takeEvents returns the Events since the last call.
func (s *stage) takeEvents() (events []core.Event) {
	s.eventsMu.Lock()
	defer s.eventsMu.Unlock()
	events, s.events = s.events, nil
	return events
}

// deed is something that happens on a stage.
type deed func(*stage)

func inOrder(deeds ...deed) deed {
	return func(s *stage) {
		for _, do := range deeds {
			do(s)
		}
	}
}

func taking(steps ...step) deed {
	return func(s *stage) {
		for _, next := range steps {
			s.world = s.world.after(next, len(s.world.objects))
			s.network.faults.Store(new(s.world.faults))
			s.setWorld(s.world)
			s.wait(time.Second)
		}
	}
}

func starting(kind faultKind, subject string) deed { return taking(begin(kind, subject)) }
func ending(kind faultKind, subject string) deed   { return taking(step{End: &fault{kind, subject}}) }
func putting(o object) deed                        { return taking(step{Put: &o}) }
func removing(name string) deed                    { return taking(step{Delete: name}) }
func movingSite(address string) deed               { return taking(step{Move: &move{"site", []string{address}}}) }

// flapping lets the site get a new address every few seconds, or ends that.
func flapping(isOn bool) deed { return func(s *stage) { s.flaps = map[bool]int{true: 1}[isOn] } }

// reloading applies an edit of the first configuration. nil reverts it.
func reloading(edit func(*config.File)) deed {
	return func(s *stage) {
		s.edit = edit
		s.webhook.NoteReload(s.webhook.Use(s.t.Context(), s.configuration(), reuseBackends))
	}
}

// savingInvalid gives the webhook the text of an invalid configuration file.
func savingInvalid(text string) deed {
	return func(s *stage) {
		_, err := (&commandline.Invocation{Flags: commandline.Flags{Config: "config.yaml"}}).File([]byte(text))
		s.webhook.NoteReload(err)
	}
}

// reinstalling replaces the pod by one with other flags.
func reinstalling(change func(*installation)) deed {
	return func(s *stage) {
		h := *s.history
		change(&h.Installation)
		s.install(&h)
	}
}

// resting stops the cluster for some time, which takes no real time.
func resting(d time.Duration) deed { return inOrder((*stage).stop, waiting(d), (*stage).start) }

func waiting(d time.Duration) deed { return func(s *stage) { s.wait(d) } }

// adding starts another cluster, and lets it publish its names.
func adding(h *history) deed {
	return func(s *stage) {
		s.other = newStage(s.t, h, "second", s.network.withSameZones(nil))
		s.wait(time.Minute)
	}
}

func inOtherCluster(do deed) deed { return func(s *stage) { do(s.other) } }

// serviceBehavior is how the DNS services misbehave. The zero value is a correct service.
type serviceBehavior struct {
	read, write error
	forgets     bool   // another program undoes each update at once
	away        bool   // a second primary server is down
	onRequest   func() // it can be nil
}

func serving(behavior serviceBehavior) deed { return func(s *stage) { s.service.Store(&behavior) } }

func failedRequest(kind backend.Kind, text string) error {
	return &backend.Error{Kind: kind, Op: "simulation", Zone: parentZone, Err: errors.New(text)}
}

// moodyService is a DNS server with a serviceBehavior.
type moodyService struct {
	*dnsServer
	behavior *atomic.Pointer[serviceBehavior]
}

// List implements backend.Backend.
func (s *moodyService) List(ctx context.Context, zone string) ([]backend.RRset, error) {
	b := s.behavior.Load()
	if b.onRequest != nil {
		b.onRequest()
	}
	if b.read != nil && zone == parentZone {
		return nil, b.read
	}
	return s.dnsServer.List(ctx, zone)
}

// Apply implements backend.Backend.
func (s *moodyService) Apply(ctx context.Context, zone string, changes []backend.Change) error {
	b := s.behavior.Load()
	if b.write != nil || b.forgets {
		return b.write
	}
	return s.dnsServer.Apply(ctx, zone, changes)
}

// Away implements backend.Degraded.
func (s *moodyService) Away(string) []backend.Absence {
	if !s.behavior.Load().away {
		return nil
	}
	return []backend.Absence{{Server: serverAddress(servers), Since: time.Unix(1e9, 0), Err: errors.New("no response")}}
}
