package simulation

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/zonefile"
	"github.com/spokedns/spokedns/webhook/command/takeover"
	"github.com/spokedns/spokedns/webhook/policy"
)

// The command takeover leaves a cluster without a recent heartbeat no shared or requested name, and none at all with --delete-unrequested.
// Without a heartbeat, it cannot tell that a cluster runs. Without the setting heartbeat, this includes the five seconds after the cluster
// has shared its first name in a zone.
const takesOver property = "takeover works"

// takeOver runs the command takeover in a cluster. The command opens its backends itself, so it gets the zones as files, and its changes
// are then made in the DNS servers.
func (f *fleet) takeOver(ctx context.Context, t *testing.T, s *spoke, how takeOver) {
	t.Helper()
	from := f.spoke(how.From)
	how.Stopped = how.Stopped && from.state().stopped
	hasHeartbeat := len(f.heartbeatsOf(from, internalServer))+len(f.heartbeatsOf(from, publicServer)) > 0

	var dirs [fleetServers]string
	var before [fleetServers]records
	for server := range dirs {
		dirs[server] = t.TempDir()
		before[server] = f.zones.servers[server].records()
		writeFile(dirs[server], "db."+parentZone, zoneText(before[server]))
	}

	err := s.runTakeover(ctx, t, how, dirs)
	after := f.applyZoneFiles(ctx, writer{spoke: s, takesFrom: how.From, hasRead: before}, dirs)
	mustRefuse := hasHeartbeat && !how.Stopped
	f.checkTakeover(s, how, after, mustRefuse, err)
}

// runTakeover runs the command on the zone files in dirs. The first directory also gets its configuration.
func (s *spoke) runTakeover(ctx context.Context, t *testing.T, how takeOver, dirs [fleetServers]string) error {
	t.Helper()
	args := []string{
		"--config=" + writeFile(dirs[0], "views.yaml", s.takeoverConfiguration(dirs)),
		"--kubeconfig=" + s.kubeconfig(t, dirs[0]),
		"--from-owner=" + how.From,
		fmt.Sprint("--delete-unrequested=", how.DeleteUnrequested),
		fmt.Sprint("--stopped=", how.Stopped),
		"--yes",
		"--", // the flags of external-dns follow
	}
	var output strings.Builder
	err := takeover.Run(ctx, "test", append(args, s.flags()...), strings.NewReader(""), &output, &output)
	s.log.Info("TAKEOVER", "output", output.String(), "error", err)
	return err
}

// applyZoneFiles makes the changes of the zone files in the DNS servers, and returns the records of the files.
func (f *fleet) applyZoneFiles(ctx context.Context, w writer, dirs [fleetServers]string) (after [fleetServers]records) {
	n := f.networkOf(w)
	for server, dir := range dirs {
		files := must(zonefile.New(zonefile.Config{Directory: dir}))
		after[server] = must(files.List(ctx, parentZone))
		mustSucceed(files.Close())
		if err := n.servers[server].Apply(ctx, parentZone, differences(w.hasRead[server], after[server])); err != nil {
			w.log.Info("a webhook has changed the names during the takeover", "error", err)
		}
	}
	return after
}

// checkTakeover checks that the command has refused a cluster that may be running, or has left it only the names that it should.
func (f *fleet) checkTakeover(s *spoke, how takeOver, zones [fleetServers]records, mustRefuse bool, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if mustRefuse && err == nil {
		f.failures = append(f.failures, violation{othersUnchanged, fmt.Sprintf("step %d ignores the heartbeat of %s", f.step, how.From)})
	}
	if err != nil {
		ranRecently := slices.ContainsFunc(f.spoke(how.From).statesWithin(untilLost), func(state spokeState) bool { return !state.stopped })
		mayRefuse := ranRecently || mustRefuse
		isRefusal := strings.Contains(err.Error(), "running")
		if !mayRefuse || !isRefusal {
			f.failures = append(f.failures, violation{takesOver, fmt.Sprintf("step %d fails: %v", f.step, err)})
		}
		return
	}

	for server, zone := range zones {
		for _, host := range f.hosts {
			at := name{server, host}
			n := f.readAndCheck(at, zone)
			mustBeRemoved := n.shared || how.DeleteUnrequested || s.requestIn(s.state(), at).exists()
			if n.has(how.From) && mustBeRemoved {
				f.violated(takesOver, at, "still has %v", n)
			}
		}
	}
}

// takeoverConfiguration returns the cluster's configuration for zone files. Its rules lack share, which that backend rejects.
func (s *spoke) takeoverConfiguration(dirs [fleetServers]string) []byte {
	var views list
	for server, v := range s.configuration().Views {
		rules := listOf(v.Rules, func(r policy.Rule) any {
			rule := fields{"action": r.Action, "target": r.Target}
			if r.Match.IngressClasses != nil {
				rule["match"] = fields{"ingressClasses": r.Match.IngressClasses}
			}
			return rule
		})
		files := fields{"file": fields{"directory": dirs[server]}}
		views = append(views, fields{"name": v.Name, "zones": v.Zones, "rules": rules, "backend": files})
	}
	return must(json.Marshal(fields{
		"views": views, "targets": fields{"hub": fields{"static": list{hubAddress}}}, "names": fields{"exclusive": s.common.Exclusive},
		"rails": fields{"leaveOutAfter": leaveOutAfter.String()}, "kubernetes": fields{"kinds": s.watchedKinds()},
	}))
}

func writeFile(dir, name string, content []byte) (path string) {
	path = filepath.Join(dir, name)
	mustSucceed(os.WriteFile(path, content, 0o600))
	return path
}

func zoneText(all records) []byte {
	text := []byte("@ 60 SOA ns host 1 2 3 4 5\n")
	for _, r := range all {
		for _, value := range r.Values {
			text = fmt.Appendf(text, "%s. %.0f %s ", r.Name, r.TTL.Seconds(), r.Type)
			switch r.Type {
			case "TXT":
				const stringLength = 100 // a string in a TXT record has at most 255 bytes
				for chunk := range slices.Chunk([]byte(value), stringLength) {
					text = fmt.Appendf(text, "%q ", chunk)
				}
			case "CNAME":
				text = append(text, value+"."...)
			default:
				text = append(text, value...)
			}
			text = append(text, '\n')
		}
	}
	return text
}

// differences returns the changes from one content of a zone to another, as one unit.
func differences(before, after records) (changes []backend.Change) {
	old := map[backend.Key]*backend.RRset{}
	for _, r := range before {
		old[r.Key] = &r
	}
	for _, r := range after {
		if !r.Same(old[r.Key]) {
			changes = append(changes, backend.Change{Old: old[r.Key], New: &r, Unit: parentZone})
		}
		delete(old, r.Key)
	}
	for _, r := range old {
		changes = append(changes, backend.Change{Old: r, Unit: parentZone})
	}
	return changes
}

// kubeconfig writes a file that leads to the cluster's API server without a socket. Only an authentication plugin can do that.
func (s *spoke) kubeconfig(t *testing.T, dir string) (path string) {
	t.Helper()
	apiServers().Store(dir, s.api)
	t.Cleanup(func() { apiServers().Delete(dir) })
	return writeFile(dir, "kubeconfig", fmt.Appendf(nil, `
current-context: spoke
contexts: [{name: spoke, context: {cluster: spoke, user: spoke}}]
clusters: [{name: spoke, cluster: {server: "https://127.0.0.1:0"}}]
users: [{name: spoke, user: {auth-provider: {name: simulation, config: {key: %q}}}}]`, dir))
}

// apiServers returns the API servers of the plugin by their keys. client-go has one list of plugins for the process.
var apiServers = sync.OnceValue(func() *sync.Map {
	all := &sync.Map{}
	mustSucceed(rest.RegisterAuthProviderPlugin("simulation",
		func(_ string, settings map[string]string, _ rest.AuthProviderConfigPersister) (rest.AuthProvider, error) {
			server, _ := all.Load(settings["key"])
			return inProcess{server.(*apiServer)}, nil
		}))
	return all
})

// inProcess implements rest.AuthProvider.
type inProcess struct{ server *apiServer }

func (p inProcess) WrapTransport(http.RoundTripper) http.RoundTripper { return p.server }
func (inProcess) Login() error                                        { return nil }
