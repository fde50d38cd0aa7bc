package convert

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/spokedns/spokedns/webhook/dryrun/externaldns"
)

// reference matches $(NAME) in a flag: a variable whose value is in another object, such as a Secret.
var reference = regexp.MustCompile(`\$\(([\w.-]+)\)`)

// readFlags sets in.flags, and leaves the variables that provide no flag in in.env.
func (in *instance) readFlags() {
	c := in.Container
	in.expandEnvFrom(c)

	// The expanded variables may set flags, so the pod is read again. RunningIn does not know its metadata.
	workload, metadata := in.Workload, in.Metadata
	in.Running = externaldns.RunningIn(in.Pod)
	in.Workload, in.Metadata = workload, metadata

	in.flags = externaldns.ChangedFlags(slices.Concat(in.Flags, in.Unknown))
	for _, e := range c.Env {
		if isProviderSetting(e.Name) {
			in.flags[e.Name] = []string{cmp.Or(e.Value, "$("+e.Name+")")}
		}
	}

	commandLine := strings.Join(slices.Concat(c.Command, c.Args), " ")
	providesFlag := func(e corev1.EnvVar) bool {
		return in.flags[e.Name] != nil || strings.HasPrefix(e.Name, "EXTERNAL_DNS_") || strings.Contains(commandLine, "$("+e.Name+")")
	}
	in.env = slices.DeleteFunc(slices.Clone(c.Env), providesFlag)
}

// expandEnvFrom replaces each readable envFrom of a container by one variable for each of its keys. Existing variables take precedence.
func (in *instance) expandEnvFrom(c *corev1.Container) {
	unreadable := c.EnvFrom[:0]
	for _, from := range c.EnvFrom {
		data, isReadable := in.readEnvFrom(from)
		for _, key := range slices.Sorted(maps.Keys(data)) {
			name := from.Prefix + key
			if !slices.ContainsFunc(c.Env, named(name)) {
				c.Env = append(c.Env, corev1.EnvVar{Name: name, ValueFrom: keyOf(from, key)})
			}
		}
		if !isReadable {
			unreadable = append(unreadable, from)
		}
	}
	c.EnvFrom = unreadable
}

// isProviderSetting reports whether a provider reads a variable instead of a flag. Such a variable is converted like a flag.
func isProviderSetting(variable string) bool {
	return strings.HasPrefix(variable, "ETCD_") || strings.HasPrefix(variable, "GANDI_") || variable == "GOOGLE_APPLICATION_CREDENTIALS"
}

// selectingFlags returns the flags that determine which objects and names the instance publishes.
func (in *instance) selectingFlags() (args []string) {
	withoutFilters := externaldns.WithoutFilters(in.Flags)
	for _, flag := range in.remainingFlags() {
		isFilter := externaldns.HasFlag(in.Flags, flag) && !externaldns.HasFlag(withoutFilters, flag)
		if isFilter {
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

// readEnvFrom returns the data of the Secret or ConfigMap that an envFrom names.
func (in *instance) readEnvFrom(from corev1.EnvFromSource) (data map[string]string, isReadable bool) {
	switch {
	case from.SecretRef != nil:
		return in.secret(from.SecretRef.Name)
	case from.ConfigMapRef != nil:
		var configMap corev1.ConfigMap
		isReadable = in.get("ConfigMap", from.ConfigMapRef.Name, &configMap)
		return configMap.Data, isReadable
	}
	return nil, true // it names no object, so nothing is missing
}

// source returns where the value of a variable is. It is empty if that is unknown.
func (in *instance) source(variable string) *corev1.EnvVarSource {
	if i := slices.IndexFunc(in.Container.Env, named(variable)); i >= 0 {
		return cmp.Or(in.Container.Env[i].ValueFrom, &corev1.EnvVarSource{})
	}
	if from := in.Container.EnvFrom; len(from) == 1 { // the variable can only be in this unreadable object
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
