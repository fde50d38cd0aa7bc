package convert

import (
	"path"
	"reflect"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/spokedns/spokedns/webhook/dryrun/release"
)

var (
	// neededVariable matches the variables that backends read: for clouds, certificates, Kerberos and proxies.
	neededVariable = regexp.MustCompile(`(?i)^(AWS_|AZURE_|GOOGLE_|SSL_CERT_|KRB5)|_PROXY$`)
	// regionVariable matches the variables of AWS that select no credentials.
	regionVariable = regexp.MustCompile(`^AWS_(DEFAULT_REGION|REGION|STS_REGIONAL_ENDPOINTS)$`)
	// defaultDirectory matches where the SDKs of the clouds look for credentials.
	defaultDirectory = regexp.MustCompile(`/\.(aws|config/gcloud)(/|$)`)
)

// cloud returns the first word of the instance's provider, such as azure for azure-private-dns.
func (in *instance) cloud() string {
	family, _, _ := strings.Cut(in.provider, "-")
	return family
}

// convertEnvironment gives the webhook's container the files and variables of the instance. All views share that container,
// so a file is moved to /views/NAME if an earlier instance has a different file at its path.
func (in *instance) convertEnvironment() {
	in.hasOwnBackend = true // later instances must now avoid the paths of this instance's mounts
	in.convertMounts()
	in.convertVariables()
}

// convertMounts mounts the instance's volumes in the webhook's container, unless an earlier instance has mounted the same files.
func (in *instance) convertMounts() {
	for _, mount := range in.Container.VolumeMounts {
		isMountedAlready := in.earlierMountAt(mount.MountPath) != nil && !in.isMoved(mount.MountPath)
		if isMountedAlready {
			continue
		}
		mountsDifferentFile := func(other *instance) bool {
			return other.cloud() == in.cloud() && !reflect.DeepEqual(other.mountAt(mount.MountPath), in.mountAt(mount.MountPath))
		}
		if defaultDirectory.MatchString(mount.MountPath) && slices.ContainsFunc(in.instances, mountsDifferentFile) {
			in.problem("%s is left out, because all views would read it. Set the credentials in the backend of its view.", mount.MountPath)
			continue
		}
		volume := in.volume(mount)
		mount.Name = in.name + "-" + mount.Name
		mount.MountPath = in.pathInWebhook(mount.MountPath)
		volume.Name = mount.Name
		in.values.add("extraVolumes", volume)
		in.values.add("extraVolumeMounts", mount)
	}
}

func (in *instance) convertVariables() {
	for _, e := range in.env {
		in.convertVariable(e)
	}
	if len(in.Container.EnvFrom) > 0 {
		in.problem("The objects of its envFrom cannot be read, and may have flags or credentials. Convert the Deployment in the cluster.")
	}
}

// convertVariable gives a variable to the webhook's container, unless the backend does not need it, or it conflicts with another instance.
func (in *instance) convertVariable(e corev1.EnvVar) {
	file := in.pathIn(e)                                                 // any value may be the path of a mounted file
	isPathUnresolved := isFileVariable(e) && reference.MatchString(file) // it still contains $(NAME)
	unintendedReader := in.unintendedReaderOf(e, file)
	if moved := in.pathInWebhook(file); moved != file {
		e = corev1.EnvVar{Name: e.Name, Value: moved}
	}
	earlier, exists := in.webhookEnv[e.Name]
	switch {
	case !neededVariable.MatchString(e.Name): // no backend reads it
	case unintendedReader != nil:
		in.problem("%s differs from %s, and is left out, because all views would read it. "+
			"Set it in the backend of the instance's view (docs/configuration.md).", e.Name, unintendedReader.object)
	case isPathUnresolved && in.hasMovedFiles():
		in.problem("The path in %s cannot be read, and may lead to the file of another instance. "+
			"Write the path itself into the variable, and run convert again.", e.Name)
	case !exists:
		in.webhookEnv[e.Name] = e
		in.values.add("webhook.env", in.printable(e))
	case !reflect.DeepEqual(e, earlier):
		in.problem("%s differs from an earlier instance. Set it in the backend of the instance's view (docs/configuration.md).", e.Name)
	}
}

func isFileVariable(e corev1.EnvVar) bool { return strings.HasSuffix(e.Name, "_FILE") }

// pathIn returns the value of a variable. A path that is stored in a Secret or ConfigMap is read from that object.
func (in *instance) pathIn(e corev1.EnvVar) string {
	if e.ValueFrom != nil && isFileVariable(e) {
		return in.resolve("$(" + e.Name + ")")
	}
	return e.Value
}

// hasMovedFiles reports whether a volume of the instance has another path in the webhook's container.
func (in *instance) hasMovedFiles() bool {
	isMoved := func(mount corev1.VolumeMount) bool { return in.isMoved(mount.MountPath) }
	return slices.ContainsFunc(in.Container.VolumeMounts, isMoved)
}

// unintendedReaderOf returns an instance whose backend would take credentials from a variable, such as an AWS instance for AWS_PROFILE,
// although it does not have the same value, or the same file at that path. It returns nil if there is none.
func (in *instance) unintendedReaderOf(e corev1.EnvVar, file string) *instance {
	for _, other := range in.instances {
		readsVariable := strings.HasPrefix(e.Name, strings.ToUpper(other.cloud())+"_") && !regionVariable.MatchString(e.Name)
		if !readsVariable {
			continue
		}
		hasVariable := slices.ContainsFunc(other.env, func(own corev1.EnvVar) bool { return reflect.DeepEqual(own, e) })
		if !hasVariable || !reflect.DeepEqual(other.mountAt(file), in.mountAt(file)) {
			return other
		}
	}
	return nil
}

// pathInWebhook returns the path of an instance's file in the webhook's container.
// The path changes if an earlier instance has a different file there.
func (in *instance) pathInWebhook(name string) string {
	if in.isMoved(name) {
		return path.Join("/views", in.name, name)
	}
	return name
}

// isMoved reports whether a file needs another path. A mount moves as a whole, with the mounts inside it.
func (in *instance) isMoved(name string) bool {
	for _, mount := range in.Container.VolumeMounts {
		if _, hasFile := release.PathInVolume(mount, name); hasFile && in.collidesWithin(mount) {
			return true
		}
	}
	return in.collidesAt(name)
}

// collidesWithin reports whether an earlier instance has a different file anywhere in a mount.
func (in *instance) collidesWithin(outer corev1.VolumeMount) bool {
	for _, other := range in.instances {
		for _, mount := range other.Container.VolumeMounts {
			if _, isInside := release.PathInVolume(outer, mount.MountPath); isInside && in.collidesAt(mount.MountPath) {
				return true
			}
		}
	}
	return false
}

// collidesAt reports whether an earlier instance has a different file at a path.
func (in *instance) collidesAt(name string) bool {
	earlier := in.earlierMountAt(name)
	return earlier != nil && !reflect.DeepEqual(earlier, in.mountAt(name))
}

// mountedFile identifies a file independently of the path at which a container mounts it.
type mountedFile struct {
	volume corev1.VolumeSource
	path   string // in the volume
}

// mountAt returns the file that the instance mounts at a path, or nil. Of nested mounts, the innermost hides the others.
func (in *instance) mountAt(name string) *mountedFile {
	var file *mountedFile
	innermost := ""
	for _, mount := range in.Container.VolumeMounts {
		inVolume, isMounted := release.PathInVolume(mount, name)
		if isMounted && len(mount.MountPath) > len(innermost) {
			file = &mountedFile{in.volume(mount).VolumeSource, inVolume}
			innermost = mount.MountPath
		}
	}
	return file
}

// earlierMountAt returns the file that the first of the earlier instances mounts at a path, or nil.
func (in *instance) earlierMountAt(name string) *mountedFile {
	for _, earlier := range in.instances[:slices.Index(in.instances, in)] {
		if file := earlier.mountAt(name); file != nil && earlier.hasOwnBackend {
			return file
		}
	}
	return nil
}

// readFile returns the content of a mounted file from its Secret or ConfigMap, or "".
func (in *instance) readFile(name string) string {
	file := in.mountAt(name)
	if file == nil {
		return ""
	}
	for _, source := range objectsIn(&file.volume) {
		if content, found := in.dataOf(source)[source.keyAt(file.path)]; found {
			return content
		}
	}
	return ""
}

// dataOf returns the data of a Secret or ConfigMap. An unreadable one has none.
func (in *instance) dataOf(source objectReference) map[string]string {
	if source.kind == "Secret" {
		data, _ := in.secret(*source.name)
		return data
	}
	var configMap corev1.ConfigMap
	in.get(source.kind, *source.name, &configMap)
	return configMap.Data
}

// keyAt returns the key of the object that is at a path of its volume. A file has the name of its key, unless an item renames it.
func (r objectReference) keyAt(pathInVolume string) string {
	for _, item := range r.items {
		if path.Clean(item.Path) == pathInVolume {
			return item.Key
		}
	}
	return pathInVolume
}
