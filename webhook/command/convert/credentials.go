package convert

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/spokedns/spokedns/internal/secret"
)

var (
	// The generated Helm values go into Git, so no login and no query of a URL is printed, whatever its name.
	loginOrQuery = regexp.MustCompile(`//[^/\s]+@|[^/\s:@]+:[^/\s]+@|\?[\w.-]+=\S+`)
	// Providers can give their credentials any name, so only settings of these forms are printed.
	harmlessName = regexp.MustCompile(`(?i)(host|url|server|port|addr|address|endpoint|proxy|region|zones?|filter|domains?|site|view|ttl|` +
		`level|format|version|timeout|file|path|dir|profile|arn|(client|tenant|project|subscription|zone).id|^tz)$`)
	harmlessValue = regexp.MustCompile(`^(|true|false|[01]|\$\(\w+\))$`)
)

// isCredential reports whether a flag of external-dns has a credential.
func isCredential(flag string) bool {
	return secret.Named(flag) || strings.HasSuffix(flag, "external-id")
}

// hasCredential reports whether a value may contain a credential, in a URL or a command line.
func hasCredential(value string) bool {
	return loginOrQuery.MatchString(value) || secret.HideInText(value) != value
}

// withoutCredentials replaces the credentials in the URLs of a value by a reference.
func withoutCredentials(value string) string {
	const placeholder = "$(CREDENTIALS)"
	value = loginOrQuery.ReplaceAllLiteralString(value, placeholder)
	return strings.ReplaceAll(secret.HideInURLs(value), secret.Hidden, placeholder)
}

func secretKey(name, key string) *corev1.EnvVarSource {
	object := corev1.LocalObjectReference{Name: name}
	return &corev1.EnvVarSource{SecretKeyRef: &corev1.SecretKeySelector{LocalObjectReference: object, Key: key}}
}

// secret returns the data of a Secret, unless it is missing or encrypted by SOPS.
func (in *instance) secret(name string) (data map[string]string, found bool) {
	var object corev1.Secret
	if !in.get("Secret", name, &object) || strings.Contains(fmt.Sprint(object.StringData), "ENC[") {
		return nil, false
	}
	data = map[string]string{}
	for key, value := range object.Data {
		data[key] = string(value)
	}
	maps.Copy(data, object.StringData)
	return data, true
}

// ensureSecret returns the Secret key that holds the value of a flag or variable. If no Secret has it, a preparation step asks the
// user to create one.
func (in *instance) ensureSecret(setting, value string) *corev1.EnvVarSource {
	// A value such as $(TOKEN) refers to a variable, which may already come from a Secret.
	variable := strings.Trim(value, "$()")
	from := in.source(variable)
	isReference := value != "" && reference.FindString(value) == value
	if isReference && from.SecretKeyRef != nil {
		return from
	}

	// Instances with the same literal value share a Secret. The same $(NAME) can stand for different values.
	assignment := setting + "=" + value
	if existingSecret := in.newSecrets[assignment]; existingSecret != "" && !reference.MatchString(value) {
		return secretKey(existingSecret, "value")
	}

	suffix := strings.ReplaceAll(strings.Trim(setting, "-_"), "_", "-")
	name := "dns-" + in.name + "-" + strings.ToLower(suffix)
	in.newSecrets[assignment] = name
	in.prepareWith(newStep("Put the value of "+setting+" of "+in.object+" into a Secret:",
		"kubectl -n "+in.instances[0].namespace+" create secret generic "+name+" --from-literal=value=…"))
	return secretKey(name, "value")
}

// takeCredential removes a flag with a credential, and returns the file that has its value in the webhook's container, or "".
func (in *instance) takeCredential(flag string) string {
	value := cmp.Or(in.flags[flag]...)
	delete(in.flags, flag)
	if value == "" {
		return ""
	}
	return in.mountKey(in.ensureSecret(spelled(flag), value).SecretKeyRef)
}

// mountKey mounts a Secret in the webhook's container, and returns the file with the key's value.
func (in *instance) mountKey(key *corev1.SecretKeySelector) string {
	directory := "/etc/credentials/" + key.Name
	in.values.add("secrets", tree{"secretName": key.Name, "mountPath": directory})
	return directory + "/" + key.Key
}

// printable returns a variable that is safe to print: a value that may be a credential is replaced by a reference to a Secret.
func (in *instance) printable(e corev1.EnvVar) corev1.EnvVar {
	if harmlessValue.MatchString(e.Value) {
		return e
	}
	if harmlessName.MatchString(e.Name) && !hasCredential(e.Value) {
		return e
	}
	return corev1.EnvVar{Name: e.Name, ValueFrom: in.ensureSecret(e.Name, e.Value)}
}

func (in *instance) volume(mount corev1.VolumeMount) (found corev1.Volume) {
	if i := slices.IndexFunc(in.Pod.Volumes, func(v corev1.Volume) bool { return v.Name == mount.Name }); i >= 0 {
		found = in.Pod.Volumes[i]
	}
	return found
}
