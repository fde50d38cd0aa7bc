package dialect

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
)

// target is an object that configures which zones a DNS server has.
type target interface {
	plan(want []corefile.Forward) (targetChange, error)
	// serves reports whether the pods' configuration contains the zone.
	serves(zone string) bool
	// forwarded returns the zones that we have written to the object.
	forwarded() []string
	rights() []Right
}

// targetChange is the change to one target.
type targetChange struct {
	edits     []Edit
	candidate *Candidate
	local     bool // for the node-local cache
	owners    []Owner
	findings
}

// findings are the warnings and doubts of a [Change].
type findings struct{ warnings, doubts []string }

// Plan returns the edits after which the cluster forwards exactly the zones in want. Without any, all our changes are
// removed, and the rest of the text is restored byte by byte. Plan is pure. Its result has passed [corefile.Check]; errors
// in existing text that the DNS server may tolerate are doubts. An error joins one *[corefile.Fault] for each finding, and
// then nothing may be written.
func (d *Dialect) Plan(want []corefile.Forward) (Change, error) {
	c := Change{Warnings: slices.Clone(d.warnings)}
	var failed []error
	for _, t := range d.targets {
		p, err := t.plan(want)
		if err != nil {
			failed = append(failed, err)
			continue
		}
		c.Edits = append(c.Edits, p.edits...)
		c.Foreign = append(c.Foreign, p.owners...)
		c.Warnings = append(c.Warnings, p.warnings...)
		c.Doubts = append(c.Doubts, p.doubts...)
		if p.local {
			c.NodeLocal = p.candidate
		} else {
			c.Cluster = p.candidate
		}
	}
	if len(failed) > 0 {
		return Change{}, errors.Join(failed...)
	}
	return c, nil
}

// Pending returns the zones in want that the pods' configuration does not contain yet, for example because an operator or
// chart must render it first. Repeat Read and Detect before the next call.
func (d *Dialect) Pending(want []corefile.Forward) []string {
	settled, err := corefile.Settle(want)
	if err != nil {
		settled = want
	}
	var pending []string
	for _, f := range settled {
		for _, zone := range f.Zones {
			if slices.ContainsFunc(d.targets, func(t target) bool { return !t.serves(zone) }) {
				pending = append(pending, zone)
			}
		}
	}
	return pending
}

// Forwarded returns the zones that corednsconfig has added to the cluster's configuration, sorted.
func (d *Dialect) Forwarded() []string {
	var zones []string
	for _, t := range d.targets {
		zones = append(zones, t.forwarded()...)
	}
	slices.Sort(zones)
	return slices.Compact(zones)
}

// ourZones returns the zones of our blocks in a text. An invalid text has none; Plan reports its error.
func ourZones(text []byte, site corefile.Site) (zones []string) {
	f, err := corefile.Parse(text, corefile.Process{Port: site.Port})
	if err != nil {
		return nil
	}
	for _, b := range f.Blocks() {
		for _, k := range b.Keys {
			if b.Ours || b.Altered {
				zones = append(zones, k.Zone)
			}
		}
	}
	return zones
}

// servesZone reports whether the Corefile has the zone on the server's own port.
func (s *Server) servesZone(zone string) bool {
	return slices.ContainsFunc(s.file.Blocks(), func(b corefile.Block) bool {
		return slices.Contains(b.Keys, corefile.Key{Zone: zone, Port: s.Site.Port, Transport: "dns"})
	})
}

// upstreamText returns an upstream without the port if that is 53.
func upstreamText(u netip.AddrPort) string {
	if u.Port() == 53 {
		return u.Addr().String()
	}
	return u.String()
}

// checkCorefile checks a future Corefile. Errors in the text of others never prevent the removal of our blocks.
func (d *Dialect) checkCorefile(text []byte, p corefile.Process, want []corefile.Forward, site corefile.Site) (findings, error) {
	rules := corefile.Rules{
		Want: want, Site: site, ClusterDNS: slices.Clone(d.DNSIPs), ClusterDomain: d.ClusterDomain,
	}
	for _, pod := range d.Cluster.Pods {
		for _, ip := range pod.Status.PodIPs {
			if a, err := netip.ParseAddr(ip.IP); err == nil && !pod.Spec.HostNetwork {
				rules.ClusterDNS = append(rules.ClusterDNS, a)
			}
		}
	}

	faults := corefile.Check(text, p, rules)
	if faults != nil && len(corefile.Faults(faults)) == 0 {
		return findings{}, faults
	}

	var result findings
	var errs []error
	for _, f := range corefile.Faults(faults) {
		if len(want) == 0 {
			result.doubts = append(result.doubts, f.Error())
			continue
		}
		errs = append(errs, f)
	}
	for _, f := range corefile.Shadowed(text, p, want) {
		result.warnings = append(result.warnings, f.Error())
	}
	return result, errors.Join(errs...)
}

// withoutLog returns forwarding rules without query logs, for objects that have no setting for them.
func withoutLog(want []corefile.Forward, ref Ref) (plain []corefile.Forward, warnings []string) {
	plain = slices.Clone(want)
	for i, f := range want {
		if f.Log {
			plain[i].Log = false
			warnings = []string{fmt.Sprintf("queries are not logged, because %s has no setting for that", ref)}
		}
	}
	return plain, warnings
}

// inFile adds the file's name to faults that have none.
func inFile(err error, name string) error {
	faults := corefile.Faults(err)
	if len(faults) == 0 {
		return fmt.Errorf("%s: %w", name, err)
	}
	named := make([]error, len(faults))
	for i, f := range faults {
		f := *f
		f.File = cmp.Or(f.File, name)
		named[i] = &f
	}
	return errors.Join(named...)
}

func configMapRef(cm *corev1.ConfigMap) Ref {
	return Source{Namespace: cm.Namespace, Name: cm.Name}.ref()
}

func (s Source) ref() Ref {
	return Ref{GroupVersionKind: corev1.SchemeGroupVersion.WithKind("ConfigMap"), Namespace: s.Namespace, Name: s.Name}
}

// String returns, for example, "ConfigMap kube-system/coredns key Corefile".
func (s Source) String() string { return s.ref().String() + " key " + s.Key }

// textOf returns the text under a key of a ConfigMap, or nil.
func textOf(cm *corev1.ConfigMap, key string) []byte {
	if cm == nil {
		return nil
	}
	if text, ok := cm.Data[key]; ok {
		return []byte(text)
	}
	return nil
}

// sameText compares two results of textOf. A missing text differs from an empty one.
func sameText(a, b []byte) bool {
	if a == nil || b == nil {
		return a == nil && b == nil
	}
	return bytes.Equal(a, b)
}

// onlyOurKey reports whether we created the ConfigMap, and it contains nothing but our key.
func onlyOurKey(cm *corev1.ConfigMap) bool {
	return onlyWrittenByUs(cm) && len(cm.Data) == 1 && len(cm.BinaryData) == 0
}

// withKey returns the whole ConfigMap with another text for the key. If text is nil, the key is removed.
func withKey(cm *corev1.ConfigMap, key string, text []byte) (*unstructured.Unstructured, error) {
	next := cm.DeepCopy()
	next.TypeMeta.SetGroupVersionKind(configMapRef(cm).GroupVersionKind)
	if text == nil {
		delete(next.Data, key)
	} else {
		if next.Data == nil {
			next.Data = map[string]string{}
		}
		next.Data[key] = string(text)
	}
	object, err := runtime.DefaultUnstructuredConverter.ToUnstructured(next)
	return &unstructured.Unstructured{Object: object}, err
}

// emptyObject returns an object that only has a name, for server-side apply.
func (r Ref) emptyObject() *unstructured.Unstructured {
	u := &unstructured.Unstructured{}
	u.SetGroupVersionKind(r.GroupVersionKind)
	u.SetNamespace(r.Namespace)
	u.SetName(r.Name)
	return u
}

// newObject is like emptyObject, for an object that does not exist yet.
func (r Ref) newObject() *unstructured.Unstructured {
	u := r.emptyObject()
	u.SetAnnotations(map[string]string{createdAnnotation: "true"})
	return u
}

// corefileTarget is a Corefile to which our server blocks are added: that of the cluster DNS, or of the node-local cache.
type corefileTarget struct {
	dialect *Dialect
	server  *Server
	how     How // Update or Report
	local   bool
}

func (t *corefileTarget) serves(zone string) bool { return t.server.servesZone(zone) }

func (t *corefileTarget) forwarded() []string { return ourZones(t.server.Corefile, t.server.Site) }

func (t *corefileTarget) rights() []Right {
	if t.how == Report {
		return nil
	}
	return []Right{updateConfigMaps(t.server.Source.Namespace, t.server.Source.Name)}
}

func (t *corefileTarget) plan(want []corefile.Forward) (targetChange, error) {
	s := t.server
	next, err := corefile.Edit(s.Corefile, want, s.Site)
	if err != nil {
		return targetChange{}, t.withFileName(err)
	}

	p := targetChange{local: t.local, candidate: &Candidate{Corefile: next, Process: s.Process, Site: s.Site, Derived: t.local}}
	expanded := next
	site := s.Site
	if t.local {
		expanded = t.dialect.expandVariables(next)
		site = corefile.Site{Port: s.Site.Port}
		p.candidate.Corefile = expanded
	}

	places := corefile.PlacesOf(s.Corefile, next)
	if p.findings, err = t.dialect.checkCorefile(expanded, s.Process, want, site); err != nil {
		return targetChange{}, t.withFileName(places.Faults(err))
	}
	for _, messages := range [][]string{p.warnings, p.doubts} {
		for i := range messages {
			messages[i] = places.Text(messages[i])
		}
	}

	cm := t.dialect.facts.configMap(s.Source.Namespace, s.Source.Name)
	p.owners = owners(s.Source.ref(), cm, "f:data", "f:"+s.Source.Key)
	if bytes.Equal(next, s.Corefile) {
		return p, nil
	}

	e := Edit{Ref: s.Source.ref(), Key: s.Source.Key, Before: s.Corefile, After: next, ResourceVersion: cm.ResourceVersion, How: t.how}
	if t.how == Update {
		if e.Object, err = withKey(cm, s.Source.Key, next); err != nil {
			return targetChange{}, err
		}
	}
	if !s.Reload.Watched {
		p.warnings = append(
			p.warnings,
			s.Source.String()+": the pods do not load changes automatically (no reload plugin, or mounted by subPath); restart them",
		)
	}
	if t.dialect.Kind == EKSAddon && !t.local {
		if e, err = addonEdit(e); err != nil {
			return targetChange{}, err
		}
		p.warnings = append(p.warnings, addonWarning(e))
	}
	p.edits = []Edit{e}
	return p, nil
}

func (t *corefileTarget) withFileName(err error) error {
	if t.local {
		return inFile(err, t.server.Source.String())
	}
	return err
}
