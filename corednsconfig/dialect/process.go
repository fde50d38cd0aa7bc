package dialect

import (
	"fmt"
	"maps"
	"path"
	"reflect"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
)

// process is a container's specification, from which the configuration of its program is read.
type process struct {
	container corev1.Container
	volumes   []corev1.Volume
}

// dnsProcess returns the container of a pod that serves DNS: CoreDNS, its node-local form, or kube-dns.
func dnsProcess(spec corev1.PodSpec) (process, bool) {
	for _, serves := range []func(process) bool{
		process.isNodeCache,
		process.hasConfFlag,
		process.isKubeDNS,
		// CoreDNS without -conf reads the file Corefile in its working directory.
		process.hasCoreDNSImage,
	} {
		for _, c := range spec.Containers {
			p := process{container: c, volumes: spec.Volumes}
			if serves(p) {
				return p, true
			}
		}
	}
	return process{}, false
}

func (p process) hasConfFlag() bool {
	_, ok := p.flag("conf")
	return ok
}

func (p process) hasCoreDNSImage() bool {
	name, _ := imageOf(p.container.Image)
	return strings.Contains(name, "coredns")
}

// sameConfiguration reports whether two processes run the same program with the same configuration.
func (p process) sameConfiguration(q process) bool {
	return p.container.Image == q.container.Image && p.container.WorkingDir == q.container.WorkingDir &&
		slices.Equal(p.container.Command, q.container.Command) && slices.Equal(p.container.Args, q.container.Args) &&
		reflect.DeepEqual(p.container.Env, q.container.Env) && reflect.DeepEqual(p.mounts(), q.mounts())
}

// isNodeCache reports whether the program is the node-local cache, which generates its Corefile from a template and from
// kube-dns's ConfigMap.
func (p process) isNodeCache() bool {
	_, local := p.flag("localip")
	return local
}

// isKubeDNS reports whether the program is kube-dns, which reads its settings from a directory.
func (p process) isKubeDNS() bool {
	_, dir := p.flag("config-dir")
	_, domain := p.flag("domain")
	return dir && domain
}

// flag returns the value of a flag, in all notations that Go's flag package accepts.
func (p process) flag(name string) (string, bool) {
	words := slices.Concat(p.container.Command, p.container.Args)
	for i, w := range words {
		flag, dashed := strings.CutPrefix(w, "-")
		flag = strings.TrimPrefix(flag, "-")
		if !dashed {
			continue
		}
		if flag == name && i+1 < len(words) {
			return words[i+1], true
		}
		if value, ok := strings.CutPrefix(flag, name+"="); ok {
			return value, true
		}
	}
	return "", false
}

// corefilePath returns the absolute path of the Corefile.
func (p process) corefilePath() (string, error) {
	file := "Corefile"
	if p.isNodeCache() {
		file = "/etc/coredns/Corefile.base"
		if base, ok := p.flag("basecorefile"); ok {
			file = base
		}
	} else if conf, ok := p.flag("conf"); ok {
		file = conf
	}
	if strings.Contains(file, "$(") {
		return "", fmt.Errorf("the Corefile's path %q depends on a variable", file)
	}
	if !path.IsAbs(file) {
		file = path.Join("/", p.container.WorkingDir, file)
	}
	return path.Clean(file), nil
}

// port returns the value of -dns.port, or 53.
func (p process) port() (int, error) {
	for _, name := range []string{"dns.port", "p"} {
		if text, ok := p.flag(name); ok {
			n, err := strconv.Atoi(text)
			if err != nil {
				return 0, fmt.Errorf("-%s %q: must be a port", name, text)
			}
			return n, nil
		}
	}
	return 53, nil
}

// mount is a mounted file or directory of a ConfigMap.
type mount struct {
	configMap string
	// items map keys to paths below the mount. If they are nil, each key is a file of the same name.
	items []corev1.KeyToPath
	// mountPath is the path in the container, and subPath the mounted path in the volume. An empty subPath is the whole
	// volume.
	mountPath, subPath string
}

// isWhole reports whether all keys of the ConfigMap are mounted under their own names.
func (m mount) isWhole() bool { return m.subPath == "" && m.items == nil }

// mounts returns the ConfigMaps that are mounted into the container.
func (p process) mounts() []mount {
	var all []mount
	for _, volumeMount := range p.container.VolumeMounts {
		if volumeMount.SubPathExpr != "" { // the mounted path depends on variables
			continue
		}
		for _, v := range p.volumes {
			if v.Name == volumeMount.Name {
				all = append(all, mountsOfVolume(v, path.Clean(volumeMount.MountPath), volumeMount.SubPath)...)
			}
		}
	}
	return all
}

// mountsOfVolume returns a mount for each ConfigMap in a volume. A projected volume can have several.
func mountsOfVolume(v corev1.Volume, mountPath, subPath string) []mount {
	var all []mount
	if cm := v.ConfigMap; cm != nil {
		all = append(all, mount{configMap: cm.Name, items: cm.Items, mountPath: mountPath, subPath: subPath})
	}
	if v.Projected == nil || isToken(v.Projected) {
		return all
	}
	for _, source := range v.Projected.Sources {
		if cm := source.ConfigMap; cm != nil {
			all = append(all, mount{configMap: cm.Name, items: cm.Items, mountPath: mountPath, subPath: subPath})
		}
	}
	return all
}

// isToken reports whether a volume is the one with the token of the pod's ServiceAccount. It also contains a ConfigMap,
// with certificates.
func isToken(v *corev1.ProjectedVolumeSource) bool {
	return slices.ContainsFunc(v.Sources, func(s corev1.VolumeProjection) bool { return s.ServiceAccountToken != nil })
}

// fromConfigMap reports whether the content at a path of the container comes from a ConfigMap.
func (p process) fromConfigMap(file string) bool {
	return slices.ContainsFunc(p.mounts(), func(m mount) bool { return within(file, m.mountPath) })
}

// key returns the key of the ConfigMap that is mounted at a path.
func (m mount) key(file string) (string, bool) {
	if !within(file, m.mountPath) {
		return "", false
	}
	// With mountPath /etc/coredns and subPath deep, the file /etc/coredns/Corefile is deep/Corefile in the volume.
	inVolume := path.Join("/", m.subPath, strings.TrimPrefix(file, m.mountPath))
	relative := strings.TrimPrefix(inVolume, "/")
	if m.items == nil {
		isFileName := relative != "" && !strings.Contains(relative, "/")
		return relative, isFileName
	}
	for _, item := range m.items {
		if path.Clean(item.Path) == relative {
			return item.Key, true
		}
	}
	return "", false
}

// files returns the content of a ConfigMap by path in the container.
func (m mount) files(cm *corev1.ConfigMap) map[string][]byte {
	if cm == nil {
		return nil
	}
	contents := map[string][]byte{}
	maps.Copy(contents, cm.BinaryData)
	for key, text := range cm.Data {
		contents[key] = []byte(text)
	}

	items := m.items
	if items == nil {
		for key := range contents {
			items = append(items, corev1.KeyToPath{Key: key, Path: key})
		}
	}

	files := map[string][]byte{}
	for _, item := range items {
		relative := path.Clean(item.Path)
		isMounted := m.subPath == "" || within(relative, m.subPath)
		if content, ok := contents[item.Key]; ok && isMounted {
			files[path.Join(m.mountPath, strings.TrimPrefix(relative, m.subPath))] = content
		}
	}
	return files
}

func within(file, dir string) bool {
	return file == dir || dir == "/" || strings.HasPrefix(file, dir+"/")
}

// mountedConfigMaps returns the ConfigMaps that are mounted into the DNS container of a pod, and that of stub domains if
// any container mounts it.
func mountedConfigMaps(p corev1.Pod) []string {
	proc, ok := dnsProcess(p.Spec)
	if !ok {
		return nil
	}
	var names []string
	if hasVolume(p.Spec, stubConfigMap) {
		names = append(names, stubConfigMap)
	}
	isClusterDNSOfGKE := isGKEImage(proc.container.Image) && !runsNodeCache(p)
	if isClusterDNSOfGKE { // it is configured by stub domains, so its Corefile is not needed
		return names
	}
	for _, m := range proc.mounts() {
		names = append(names, m.configMap)
	}
	return unique(names)
}

// imageOf returns the last part of an image's repository, such as "hardened-coredns", and its tag, which may be empty.
func imageOf(image string) (name, tag string) {
	image, _, _ = strings.Cut(image, "@")
	name, tag, _ = strings.Cut(image[strings.LastIndex(image, "/")+1:], ":")
	return name, tag
}
