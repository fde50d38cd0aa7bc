package chartdoc

import (
	"fmt"
	"reflect"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
)

// quantityPattern lists each unit, because Helm shows the pattern in its message about a value such as 200MB.
const quantityPattern = `^[+-]?[0-9.]+(Ki|Mi|Gi|Ti|Pi|Ei|n|u|m|k|M|G|T|P|E|[eE][+-]?[0-9]+)?$`

// definitions are the schemas of types of Kubernetes' API that the values of a chart use, by the type's name.
type definitions map[string]any

// ref returns the schema of the Kubernetes type that a constraint names.
func (d definitions) ref(name string) (map[string]any, error) {
	for _, example := range []any{
		corev1.Affinity{}, corev1.Container{}, corev1.EnvFromSource{}, corev1.EnvVar{}, corev1.LocalObjectReference{},
		corev1.PersistentVolumeClaimSpec{}, corev1.PodSecurityContext{}, corev1.ResourceRequirements{}, corev1.Toleration{},
		corev1.TopologySpreadConstraint{}, corev1.Volume{}, corev1.VolumeMount{},
		appsv1.DeploymentStrategy{}, rbacv1.PolicyRule{},
		networkingv1.NetworkPolicyPeer{}, networkingv1.NetworkPolicyEgressRule{}, networkingv1.NetworkPolicyIngressRule{},
	} {
		if t := reflect.TypeOf(example); t.Name() == name {
			return d.schemaOf(t), nil
		}
	}
	return nil, fmt.Errorf("kubernetes: %q: is no type known here", name)
}

// schemaOf returns the schema of a type. Structs are defined once and referred to.
func (d definitions) schemaOf(t reflect.Type) map[string]any {
	switch t {
	case reflect.TypeFor[resource.Quantity]():
		return map[string]any{"type": []string{"string", "number"}, "pattern": quantityPattern}
	case reflect.TypeFor[intstr.IntOrString]():
		return map[string]any{"type": []string{"string", "integer"}}
	case reflect.TypeFor[metav1.Time](), reflect.TypeFor[[]byte]():
		return map[string]any{"type": "string"}
	}
	switch t.Kind() {
	case reflect.Pointer:
		return d.schemaOf(t.Elem())
	case reflect.Struct:
		if _, ok := d[t.Name()]; !ok {
			d[t.Name()] = nil // stops the recursion for recursive types
			properties := map[string]any{}
			d.addFields(t, properties)
			d[t.Name()] = map[string]any{"type": "object", "additionalProperties": false, "properties": properties}
		}
		return map[string]any{"$ref": "#/definitions/" + t.Name()}
	case reflect.Slice:
		return map[string]any{"type": "array", "items": d.schemaOf(t.Elem())}
	case reflect.Map:
		return map[string]any{"type": "object", "additionalProperties": d.schemaOf(t.Elem())}
	case reflect.Bool:
		return map[string]any{"type": "boolean"}
	case reflect.String:
		return map[string]any{"type": "string"}
	case reflect.Float32, reflect.Float64:
		return map[string]any{"type": "number"}
	default:
		return map[string]any{"type": "integer"}
	}
}

// addFields adds the schemas of a struct's JSON fields to properties, including those of embedded structs.
func (d definitions) addFields(t reflect.Type, properties map[string]any) {
	for field := range t.Fields() {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		switch {
		case field.Anonymous && name == "":
			d.addFields(field.Type, properties)
		case name != "" && name != "-":
			properties[name] = d.schemaOf(field.Type)
		}
	}
}
