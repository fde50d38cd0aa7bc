package main

import (
	"fmt"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/charts"
)

// admissionPolicy returns a policy and its binding, which keep the account from using its permissions to gain others.
func admissionPolicy(account corev1.ServiceAccount) ([]any, error) {
	typed := func(kind string) metav1.TypeMeta {
		return metav1.TypeMeta{APIVersion: admissionv1.SchemeGroupVersion.String(), Kind: kind}
	}
	meta := metav1.ObjectMeta{Name: account.Name + "." + account.Namespace}
	policy := admissionv1.ValidatingAdmissionPolicy{TypeMeta: typed("ValidatingAdmissionPolicy"), ObjectMeta: meta}
	if err := yaml.UnmarshalStrict([]byte(charts.AdmissionPolicy), &policy.Spec); err != nil {
		return nil, fmt.Errorf("admission policy: %w", err)
	}
	user := "system:serviceaccount:" + account.Namespace + ":" + account.Name
	policy.Spec.MatchConditions = []admissionv1.MatchCondition{
		{Name: "corednsconfig", Expression: fmt.Sprintf("request.userInfo.username == %q", user)},
	}
	binding := admissionv1.ValidatingAdmissionPolicyBinding{
		TypeMeta: typed("ValidatingAdmissionPolicyBinding"), ObjectMeta: meta,
		Spec: admissionv1.ValidatingAdmissionPolicyBindingSpec{
			PolicyName: meta.Name, ValidationActions: []admissionv1.ValidationAction{admissionv1.Deny},
		},
	}
	return []any{policy, binding}, nil
}
