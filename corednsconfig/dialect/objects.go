package dialect

import (
	"bytes"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
)

func configMapRef(cm *corev1.ConfigMap) Ref {
	return Source{Namespace: cm.Namespace, Name: cm.Name}.ref()
}

func (s Source) ref() Ref {
	return Ref{GroupVersionKind: corev1.SchemeGroupVersion.WithKind("ConfigMap"), Namespace: s.Namespace, Name: s.Name}
}

// String returns, for example, "ConfigMap kube-system/coredns key Corefile".
func (s Source) String() string { return s.ref().String() + " key " + s.Key }

// TextOf returns the text under a key of a ConfigMap, or nil.
func TextOf(cm *corev1.ConfigMap, key string) []byte {
	if cm == nil {
		return nil
	}
	if text, ok := cm.Data[key]; ok {
		return []byte(text)
	}
	return nil
}

// SameText compares two results of TextOf. A missing text differs from an empty one.
func SameText(a, b []byte) bool {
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
