package convert

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/spokedns/spokedns/webhook/internal/dryrun/externaldns"
)

// reference matches $(NAME) in a flag: a variable whose value is in another object, such as a Secret.
var reference = regexp.MustCompile(`\$\(([\w.-]+)\)`)

// readFlags sets flags and env. It expands each readable envFrom into its variables, because they may set flags.
func (in *instance) readFlags() {
	c := in.Container
	c.EnvFrom = slices.DeleteFunc(c.EnvFrom, func(from corev1.EnvFromSource) bool {
		data, found := in.data(from)
		for _, key := range slices.Sorted(maps.Keys(data)) {
			if !slices.ContainsFunc(c.Env, named(from.Prefix+key)) {
				c.Env = append(c.Env, corev1.EnvVar{Name: from.Prefix + key, ValueFrom: keyOf(from, key)})
			}
		}
		return found // an expanded envFrom is removed
	})

	// The pod is read again, now with the expanded variables.
	metadata := in.Metadata
	in.Running = externaldns.RunningIn(in.Pod)
	in.env = slices.Clone(c.Env)
	in.Metadata = metadata
	in.flags = externaldns.ChangedFlags(slices.Concat(in.Flags, in.Unknown))
	for _, e := range c.Env { // these providers have variables instead of flags
		if strings.HasPrefix(e.Name, "ETCD_") || strings.HasPrefix(e.Name, "GANDI_") || e.Name == "GOOGLE_APPLICATION_CREDENTIALS" {
			in.flags[e.Name] = []string{cmp.Or(e.Value, "$("+e.Name+")")}
		}
	}

	inArgs := strings.Join(slices.Concat(c.Command, c.Args), " ")
	in.env = slices.DeleteFunc(in.env, func(e corev1.EnvVar) bool {
		return in.flags[e.Name] != nil || strings.HasPrefix(e.Name, "EXTERNAL_DNS_") || strings.Contains(inArgs, "$("+e.Name+")")
	})
}

// selectingFlags returns the flags that determine which objects and names the instance publishes.
func (in *instance) selectingFlags() (args []string) {
	withoutFilters := externaldns.WithoutFilters(in.Flags)
	for _, flag := range in.remainingFlags() {
		if externaldns.HasFlag(in.Flags, flag) && !externaldns.HasFlag(withoutFilters, flag) {
			args = append(args, externaldns.FormatFlag(flag, in.peek(flag))...)
		}
	}
	return args
}

func named(name string) func(corev1.EnvVar) bool {
	return func(e corev1.EnvVar) bool { return e.Name == name }
}

func keyOf(from corev1.EnvFromSource, key string) *corev1.EnvVarSource {
	if from.SecretRef != nil {
		return secretKey(from.SecretRef.Name, key)
	}
	return &corev1.EnvVarSource{
		ConfigMapKeyRef: &corev1.ConfigMapKeySelector{LocalObjectReference: from.ConfigMapRef.LocalObjectReference, Key: key},
	}
}

func (in *instance) data(from corev1.EnvFromSource) (data map[string]string, found bool) {
	if from.SecretRef != nil {
		return in.secret(from.SecretRef.Name)
	}
	var configMap corev1.ConfigMap
	found = from.ConfigMapRef == nil || in.get("ConfigMap", from.ConfigMapRef.Name, &configMap)
	return configMap.Data, found
}

// source returns where the value of a variable is. It is empty if that is unknown.
func (in *instance) source(variable string) *corev1.EnvVarSource {
	if i := slices.IndexFunc(in.Container.Env, named(variable)); i >= 0 {
		return cmp.Or(in.Container.Env[i].ValueFrom, &corev1.EnvVarSource{})
	}
	if from := in.Container.EnvFrom; len(from) == 1 {
		return keyOf(from[0], strings.TrimPrefix(variable, from[0].Prefix))
	}
	return &corev1.EnvVarSource{}
}

// peek returns the values of a flag that is not a credential, without removing the flag. It resolves references to Secrets and ConfigMaps.
func (in *instance) peek(flag string) (values []string) {
	for _, value := range in.flags[flag] {
		value = reference.ReplaceAllStringFunc(value, in.resolve)
		for line := range strings.Lines(withoutCredentials(value)) {
			values = append(values, strings.TrimSpace(line))
		}
	}
	return values
}

// resolve returns the value of a reference such as $(NAME), or the reference itself if the value cannot be read.
func (in *instance) resolve(text string) string {
	var configMap corev1.ConfigMap
	from := in.source(strings.Trim(text, "$()"))
	switch {
	case from.SecretKeyRef != nil:
		data, _ := in.secret(from.SecretKeyRef.Name)
		return cmp.Or(data[from.SecretKeyRef.Key], text)
	case from.ConfigMapKeyRef != nil && in.get("ConfigMap", from.ConfigMapKeyRef.Name, &configMap):
		return cmp.Or(configMap.Data[from.ConfigMapKeyRef.Key], text)
	case from.FieldRef != nil && from.FieldRef.FieldPath == "metadata.namespace":
		return in.namespace
	}
	return text
}

// takeAll removes a flag that is not a credential, and returns its values.
func (in *instance) takeAll(flag string) []string {
	values := in.peek(flag)
	if unknown := reference.FindString(strings.Join(values, " ")); unknown != "" {
		in.problem("The value of %s cannot be read or printed. Replace %s in the values.", spelled(flag), unknown)
	}
	delete(in.flags, flag)
	return values
}

// take is like takeAll, but only returns the first value that is not empty.
func (in *instance) take(flag string) string { return cmp.Or(in.takeAll(flag)...) }

func (in *instance) takeSwitch(flag string) bool { return in.take(flag) == "true" }

// remainingFlags returns the names of the flags that have not been taken yet.
func (in *instance) remainingFlags() []string { return slices.Sorted(maps.Keys(in.flags)) }

// flagsMatching returns the names of the remaining flags that match an expression.
func (in *instance) flagsMatching(expression string) []string {
	matches := regexp.MustCompile(expression).MatchString
	return slices.DeleteFunc(in.remainingFlags(), func(flag string) bool { return !matches(flag) })
}

// spelled returns a flag as users write it.
func spelled(flag string) string {
	if flag == strings.ToUpper(flag) { // a variable
		return flag
	}
	return "--" + flag
}
