package dialect

import (
	"net/netip"
	"path"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
)

// metadataServer serves DNS on the nodes of GKE clusters with Cloud DNS.
const metadataServer = "169.254.169.254"

// setNodeLocal sets d.NodeLocal if the nodes have a cache. If its configuration cannot be read, this is only a warning: the cluster DNS
// can be configured nevertheless, and the verification shows whether names resolve.
func (d *Dialect) setNodeLocal() {
	pods := running(d.facts.NodeLocalPods)
	if len(pods) == 0 {
		return
	}
	server, err := serverOf(d.facts, pods)
	if err != nil {
		d.warnings = append(d.warnings, "there is a DNS cache on the nodes, and it is unknown whether it forwards the zones: "+err.Error())
		return
	}

	server.Selector = nodeCacheSelector(pods[0])
	proc, _ := dnsProcess(server.Template)
	local, _ := proc.flag("localip")
	server.Addresses = addresses(append(strings.Split(local, ","), server.Site.Bind...))
	server.Addresses = slices.DeleteFunc(server.Addresses, netip.Addr.IsUnspecified) // no client can query 0.0.0.0
	d.NodeLocal = server
}

// rejectCloudDNS returns an error if the cache queries Google's Cloud DNS for the names of the cluster.
func (d *Dialect) rejectCloudDNS() error {
	if d.NodeLocal == nil {
		return nil
	}
	server := d.NodeLocal
	for _, b := range blocksOf(server.Corefile) {
		if slices.Contains(forwardOf(b), metadataServer) {
			return unsupported(External, "the cache on the nodes (ConfigMap %s/%s) forwards %s to %s: Cloud DNS answers for this cluster; "+
				"create a forwarding zone there", server.Source.Namespace, server.Source.Name, strings.Join(b.Words, " "), metadataServer)
		}
	}
	return nil
}

// addNodeLocalTarget adds the cache on the nodes to the targets, unless it gets our zones without an edit of its own.
func (d *Dialect) addNodeLocalTarget() {
	if d.NodeLocal == nil {
		return
	}
	// The cache may read the ConfigMap that we write for the cluster DNS.
	for _, t := range d.targets {
		if stubs, ok := t.(*stubTarget); ok && d.nodeLocalReadsStubDomains(stubs.source) {
			return
		}
		if custom, ok := t.(*customTarget); ok && d.nodeLocalImports(custom.source) {
			warning := "the cache on the nodes imports " + custom.source.Key + " too; its owner must check whether the port is right"
			d.warnings = append(d.warnings, warning)
			return
		}
	}
	if d.nodeLocalUsesClusterDNS() {
		return
	}

	how := Update
	if reasons := d.reasonsNotToWriteNodeLocal(); len(reasons) > 0 {
		how = Report
		d.warnings = append(d.warnings, reasons...)
	}
	d.targets = append(d.targets, &corefileTarget{dialect: d, server: d.NodeLocal, how: how, isNodeLocal: true})
}

// reasonsNotToWriteNodeLocal returns why a change to the cache's ConfigMap would be reverted or rejected, with advice for users.
func (d *Dialect) reasonsNotToWriteNodeLocal() []string {
	cm := d.facts.configMap(d.NodeLocal.Source.Namespace, d.NodeLocal.Source.Name)
	ref := configMapRef(cm)
	var reasons []string
	add := func(why, advice string) {
		reasons = append(reasons, ref.String()+" is "+why+", and the cache on the nodes does not forward the zones to the cluster DNS: "+advice)
	}

	const askItsOwner = "its owner must configure it"
	for _, o := range reconcilers(ref, cm) {
		// The addon manager's label is part of the upstream manifest, so clusters without an addon manager have it, too.
		if !strings.Contains(o.Evidence, addonModeLabel) {
			add("restored by "+o.Name, askItsOwner)
			break
		}
	}
	if mark := d.facts.gkeMark(d.NodeLocal.Pods[0]); mark != "" {
		add("restored by GKE ("+mark+")", "add them manually to "+Source{systemNamespace, stubConfigMap, stubDomainsKey}.String())
	}
	if cm.Immutable != nil && *cm.Immutable {
		add("immutable", askItsOwner)
	}
	return reasons
}

// nodeLocalReadsStubDomains reports whether the cache generates server blocks from these stub domains.
func (d *Dialect) nodeLocalReadsStubDomains(stubs Source) bool {
	proc, _ := dnsProcess(d.NodeLocal.Template)
	dir := "/etc/kube-dns"
	if given, ok := proc.flag("kubednscmpath"); ok {
		dir = given
	}
	return slices.ContainsFunc(proc.mounts(), func(m mount) bool { return m.mountPath == path.Clean(dir) && m.configMap == stubs.Name })
}

// nodeLocalImports reports whether the cache imports our key, or a file that another container of the pod generates from
// the ConfigMap.
func (d *Dialect) nodeLocalImports(ours Source) bool {
	if !hasVolume(d.NodeLocal.Template, ours.Name) {
		return false
	}
	proc, _ := dnsProcess(d.NodeLocal.Template)
	for _, p := range d.NodeLocal.file.Imports() {
		if !p.TopLevel {
			continue
		}
		importsGeneratedFiles := !proc.fromConfigMap(path.Dir(p.Pattern))
		if importsGeneratedFiles || proc.mountsKeyAt(ours, p.Pattern) {
			return true
		}
	}
	return false
}

// mountsKeyAt reports whether the key of a ConfigMap appears in the container at a path that matches the pattern.
func (p process) mountsKeyAt(source Source, pattern string) bool {
	for _, m := range p.mounts() {
		if m.configMap != source.Name || m.subPath != "" {
			continue
		}
		if matched, err := path.Match(pattern, path.Join(m.mountPath, source.Key)); err == nil && matched {
			return true
		}
	}
	return false
}

// nodeLocalUsesClusterDNS reports whether the block for "." forwards only to the cluster DNS.
func (d *Dialect) nodeLocalUsesClusterDNS() bool {
	for _, b := range blocksOf(d.expandVariables(d.NodeLocal.Corefile)) {
		if !slices.ContainsFunc(b.Words, func(k string) bool { return k == "." || strings.HasPrefix(k, ".:") }) {
			continue
		}
		forward := forwardOf(b)
		const firstUpstream = 2 // forward FROM TO...
		if len(forward) <= firstUpstream {
			return false
		}
		upstreams := forward[firstUpstream:]
		return !slices.ContainsFunc(upstreams, d.isOtherServer)
	}
	return false
}

// isOtherServer reports whether an upstream is anything but an address of this cluster's DNS.
func (d *Dialect) isOtherServer(upstream string) bool {
	if address, err := netip.ParseAddrPort(upstream); err == nil {
		return !slices.Contains(d.DNSIPs, address.Addr())
	}
	address, err := netip.ParseAddr(upstream)
	return err != nil || !slices.Contains(d.DNSIPs, address)
}

// expandVariables replaces the variables in the node-local cache's Corefile like the cache itself. It does not change the
// number of lines.
func (d *Dialect) expandVariables(src []byte) []byte {
	proc, _ := dnsProcess(d.NodeLocal.Template)
	local, _ := proc.flag("localip")
	upstream := ""
	if s := d.facts.upstreamService(); s != nil {
		upstream = s.Spec.ClusterIP
	} else if len(d.Cluster.Addresses) > 0 {
		upstream = d.Cluster.Addresses[0].String()
	}
	return []byte(strings.NewReplacer(
		"__PILLAR__LOCAL__DNS__", strings.ReplaceAll(local, ",", " "),
		"__PILLAR__DNS__SERVER__", "",
		"__PILLAR__CLUSTER__DNS__", upstream,
		"__PILLAR__UPSTREAM__SERVERS__", "/etc/resolv.conf",
	).Replace(string(src)))
}

// forwardOf returns the words of the first forward plugin in a block, or nil.
func forwardOf(block corefile.Line) []string {
	for _, l := range block.Inner {
		if l.Words[0] == "forward" {
			return l.Words
		}
	}
	return nil
}
