package dialect

import (
	"cmp"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
)

func unsupported(r Reason, format string, args ...any) *Unsupported {
	return &Unsupported{Reason: r, Text: fmt.Sprintf(format, args...)}
}

// running returns the pods without those that have ended or are terminating.
func running(pods []corev1.Pod) []corev1.Pod {
	return slices.DeleteFunc(slices.Clone(pods), func(p corev1.Pod) bool {
		return p.DeletionTimestamp != nil || p.Status.Phase == corev1.PodSucceeded || p.Status.Phase == corev1.PodFailed
	})
}

// serverOf finds the Corefile that the pods read. It must be the same for all of them.
func serverOf(f Facts, pods []corev1.Pod) (*Server, error) {
	var server *Server
	var firstProcess process
	for _, pod := range pods {
		proc, ok := dnsProcess(pod.Spec)
		// The cache on the nodes can have thousands of identical pods. Their Corefile is only parsed for the first one.
		if ok && server != nil && proc.sameConfiguration(firstProcess) {
			server.Pods = append(server.Pods, pod)
			continue
		}

		next, err := serverOfPod(f, pod)
		if err != nil {
			return nil, err
		}
		if server == nil {
			server = next
			firstProcess = proc
			continue
		}
		if next.Source != server.Source {
			return nil, unsupported(Ambiguous, "pod %s reads key %s of ConfigMap %s, pod %s key %s of %s: all must read the same one",
				server.Pods[0].Name, server.Source.Key, server.Source.Name, pod.Name, next.Source.Key, next.Source.Name)
		}
		server.Pods = append(server.Pods, pod)
		// During an upgrade, the older version must support our server block, too.
		if isOlder(next.Site.Version, server.Site.Version) {
			server.Site.Version = next.Site.Version
		}
	}
	return server, nil
}

// isOlder reports whether v is older than w. An unknown version counts as the oldest.
func isOlder(v, w corefile.Version) bool { return !v.AtLeast(w) && w.Known() }

func serverOfPod(f Facts, pod corev1.Pod) (*Server, error) {
	proc, ok := dnsProcess(pod.Spec)
	if !ok {
		return nil, unsupported(UnknownServer, "pod %s/%s runs neither CoreDNS nor kube-dns, according to its arguments", pod.Namespace, pod.Name)
	}
	s := &Server{
		Namespace: pod.Namespace,
		Pods:      []corev1.Pod{pod},
		Template:  *pod.Spec.DeepCopy(),
		Container: proc.container.Name,
		file:      &corefile.File{},
	}
	isClusterDNSOfGKE := !runsNodeCache(pod) && f.gkeMark(pod) != ""
	if proc.isKubeDNS() || isClusterDNSOfGKE { // both are configured by stub domains, and not by a Corefile
		return s, nil
	}
	if err := s.loadCorefile(f, proc); err != nil {
		return nil, err
	}
	return s, s.parseCorefile(f, proc)
}

// loadCorefile finds the ConfigMap with the Corefile by the arguments and mounts of the process, and stores its text in s.
func (s *Server) loadCorefile(f Facts, proc process) error {
	file, err := proc.corefilePath()
	if err != nil {
		return unsupported(UnknownServer, "pod %s/%s: %v", s.Namespace, s.Pods[0].Name, err)
	}

	m, key, ok := proc.mountOf(file)
	if !ok {
		return unsupported(UnknownServer, "pod %s/%s reads %s, which does not come from a ConfigMap", s.Namespace, s.Pods[0].Name, file)
	}
	s.Source = Source{s.Namespace, m.configMap, key}
	s.Reload.Watched = m.subPath == "" // the kubelet never updates a file that is mounted by subPath

	cm := f.configMap(s.Namespace, m.configMap)
	if slices.Contains(f.Hidden, s.Namespace+"/"+m.configMap) {
		return unsupported(UnknownServer, "the permission to get ConfigMap %s/%s is missing", s.Namespace, m.configMap)
	}
	if cm == nil {
		return unsupported(
			UnknownServer, "pod %s reads %s from ConfigMap %s/%s, which does not exist", s.Pods[0].Name, file,
			s.Namespace, m.configMap,
		)
	}
	text, ok := cm.Data[key]
	if !ok {
		return unsupported(
			BadCorefile, "ConfigMap %s/%s has no text under key %q, which pod %s reads", s.Namespace, m.configMap, key,
			s.Pods[0].Name,
		)
	}
	s.Corefile = []byte(text)
	s.Process = corefile.Process{Path: file}
	return nil
}

// mountOf returns the mount and the key of the ConfigMap that provide a file.
func (p process) mountOf(file string) (mount, string, bool) {
	mounts := p.mounts()
	// The innermost mount hides the others, so the longest path comes first.
	slices.SortStableFunc(mounts, func(a, b mount) int { return cmp.Compare(len(b.mountPath), len(a.mountPath)) })
	for _, m := range mounts {
		if key, ok := m.key(file); ok {
			return m, key, true
		}
	}
	return mount{}, "", false
}

// parseCorefile sets the fields that depend on the content of the Corefile.
func (s *Server) parseCorefile(f Facts, proc process) error {
	var err error
	if s.Process.Port, err = proc.port(); err != nil {
		return unsupported(UnknownServer, "pod %s/%s: %v", s.Namespace, s.Pods[0].Name, err)
	}
	// The node-local cache uses the text as a template, and runs the Corefile that it generates at the path of -conf.
	if generated, ok := proc.flag("conf"); ok && proc.isNodeCache() {
		s.Process.Path = generated
	}
	if s.Process.Imports, err = proc.imports(f, s.Namespace, s.Corefile, s.Process); err != nil {
		return badCorefile(s.Source, err)
	}
	s.Process.Env = proc.env(s.allFiles())

	if s.file, err = corefile.Parse(s.Corefile, s.Process); err != nil {
		return badCorefile(s.Source, err)
	}
	if s.Site, err = s.file.Site(); err != nil {
		return badCorefile(s.Source, err)
	}

	s.Site.Version = versionIn(proc.container.Image)
	s.MetricsPort = metricsPort(s.Site.Prometheus)
	s.setReload(proc.isNodeCache())
	return nil
}

// versionIn returns the version of CoreDNS that an image has at least, or the zero Version.
func versionIn(image string) corefile.Version {
	name, tag := imageOf(image)
	tagged, _ := corefile.ParseVersion(tag) // any other tag is an unknown version
	switch {
	case strings.Contains(name, "coredns"):
		return tagged
	case strings.Contains(name, "k8s-dns-node-cache") && tagged.AtLeast(corefile.Version{Major: 1, Minor: 26, Patch: 5}):
		return corefile.Version{Major: 1, Minor: 12, Patch: 2}
	}
	return corefile.Version{}
}

// allFiles returns the contents of the files that can be imported, and then the Corefile.
func (s *Server) allFiles() [][]byte {
	return append(slices.Collect(maps.Values(s.Process.Imports)), s.Corefile)
}

func badCorefile(source Source, err error) error {
	return unsupported(BadCorefile, "ConfigMap %s/%s key %s is invalid before any change: %v", source.Namespace, source.Name, source.Key, err)
}

// imports returns the files from ConfigMaps that the Corefile may import, or nil if it imports others.
func (p process) imports(f Facts, namespace string, src []byte, corefileProcess corefile.Process) (map[string][]byte, error) {
	files := map[string][]byte{}
	for _, m := range p.mounts() {
		maps.Copy(files, m.files(f.configMap(namespace, m.configMap)))
	}

	// Parsed without any files, the Corefile shows only its own imports.
	corefileProcess.Imports = nil
	if ok, err := p.importsOnlyConfigMaps(src, corefileProcess); !ok {
		return nil, err
	}
	// Parsed with the files, it also shows the imports in imported files.
	corefileProcess.Imports = files
	if ok, err := p.importsOnlyConfigMaps(src, corefileProcess); !ok {
		return nil, err
	}
	return files, nil
}

func (p process) importsOnlyConfigMaps(src []byte, corefileProcess corefile.Process) (bool, error) {
	file, err := corefile.Parse(src, corefileProcess)
	if err != nil {
		return false, err
	}
	for _, pattern := range file.Imports() {
		if !p.fromConfigMap(path.Dir(pattern.Pattern)) {
			return false, nil
		}
	}
	return true, nil
}

// env returns the environment variables of the container, or nil if the files use others. A variable that is missing here
// may be set by the image or the kubelet.
func (p process) env(files [][]byte) map[string]string {
	env := map[string]string{}
	for _, e := range p.container.Env {
		if e.ValueFrom == nil && !strings.Contains(e.Value, "$(") {
			env[e.Name] = e.Value
		}
	}
	for _, src := range files {
		for _, name := range references(string(src)) {
			if _, ok := env[name]; !ok {
				return nil
			}
		}
	}
	return env
}

// references returns the names in {$NAME} and {%NAME%}.
func references(text string) []string {
	var names []string
	for _, mark := range []struct{ opening, closing string }{{"{$", "}"}, {"{%", "%}"}} {
		for _, after := range strings.Split(text, mark.opening)[1:] {
			name, _, _ := strings.Cut(after, mark.closing)
			names = append(names, name)
		}
	}
	return names
}

// metricsPort returns the port of the prometheus plugin, or 0 if it cannot be reached at the pod's address.
func metricsPort(address string) int {
	host, port, err := net.SplitHostPort(address)
	if err != nil || host == "localhost" {
		return 0
	}
	if ip, err := netip.ParseAddr(host); err == nil && ip.IsLoopback() {
		return 0
	}
	n, err := strconv.Atoi(port)
	if err != nil {
		return 0
	}
	return n
}

// CoreDNS's reload plugin checks for changes every 30 s by default, and up to 7.5 s earlier or later.
const (
	defaultReload = 30 * time.Second
	defaultJitter = 15 * time.Second
	// nodeCachePeriod is the interval in which the node-local cache generates its Corefile.
	nodeCachePeriod = 10 * time.Second
)

// lastReloadLine returns the last line "reload [INTERVAL [JITTER]]" in the files, or nil.
func lastReloadLine(files [][]byte) *corefile.Line {
	var lines []corefile.Line
	for _, src := range files {
		for _, topLevel := range corefile.Lines(src) {
			lines = append(lines, topLevel.Inner...)
			lines = append(lines, topLevel) // in an imported file, a plugin can be outside a server block
		}
	}
	for i, line := range slices.Backward(lines) {
		if line.Words[0] == "reload" {
			return &lines[i]
		}
	}
	return nil
}

// setReload sets how often the pods check for changes. Without the reload plugin, they never do.
func (s *Server) setReload(nodeCache bool) {
	found := lastReloadLine(s.allFiles())
	if found == nil {
		s.Reload = Reload{}
		return
	}

	s.Reload.Interval = durationArgument(*found, 1, defaultReload)
	s.Reload.Jitter = durationArgument(*found, 2, defaultJitter)
	// CoreDNS limits the jitter in the same way.
	s.Reload.Jitter = min(s.Reload.Jitter, s.Reload.Interval/2)
	if nodeCache {
		s.Reload.Interval += nodeCachePeriod
	}
}

// durationArgument returns argument n of a directive, counted from 1, or the fallback if it is missing or not a duration.
func durationArgument(l corefile.Line, n int, fallback time.Duration) time.Duration {
	if n >= len(l.Words) {
		return fallback
	}
	if d, err := time.ParseDuration(l.Words[n]); err == nil {
		return d
	}
	return fallback
}

func clusterIPs(s *corev1.Service) []netip.Addr {
	if s == nil {
		return nil
	}
	return addresses(append(slices.Clone(s.Spec.ClusterIPs), s.Spec.ClusterIP))
}

// addresses returns the valid IP addresses without duplicates.
func addresses(texts []string) []netip.Addr {
	var all []netip.Addr
	for _, text := range texts {
		if a, err := netip.ParseAddr(strings.TrimSpace(text)); err == nil && !slices.Contains(all, a) {
			all = append(all, a)
		}
	}
	return all
}

// blocksOf returns the server blocks in src itself, without snippets and imports.
func blocksOf(src []byte) []corefile.Line {
	return slices.DeleteFunc(corefile.Lines(src), func(l corefile.Line) bool {
		return l.Inner == nil || l.Words[0] == "import" || strings.HasPrefix(l.Words[0], "(")
	})
}
