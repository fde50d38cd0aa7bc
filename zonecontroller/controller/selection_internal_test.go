package controller

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

func TestChooseAppliesSelectorAndAllowedNamespaces(t *testing.T) {
	server := func(name, namespace string, allowed []string, labels ...string) v1alpha1.DNSServer {
		s := v1alpha1.DNSServer{
			ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name, Labels: map[string]string{}},
			Spec:       v1alpha1.DNSServerSpec{AllowedNamespaces: allowed},
		}
		for i := 0; i < len(labels); i += 2 {
			s.Labels[labels[i]] = labels[i+1]
		}
		return s
	}

	servers := []v1alpha1.DNSServer{
		server("b", "dns", nil, "tier", "public"),
		server("a", "dns", nil, "tier", "internal", "site", "x"),
		server("other", "infra", []string{"dns"}, "tier", "public"),
		server("closed", "infra", nil, "tier", "public"),
		server("bare", "dns", nil),
	}
	expression := func(key string, op metav1.LabelSelectorOperator, values ...string) metav1.LabelSelector {
		return metav1.LabelSelector{MatchExpressions: []metav1.LabelSelectorRequirement{{Key: key, Operator: op, Values: values}}}
	}

	for _, c := range []struct {
		selector          metav1.LabelSelector
		chosen, forbidden string
		wantErr           bool
	}{
		{selector: metav1.LabelSelector{}},
		{
			selector:  metav1.LabelSelector{MatchLabels: map[string]string{"tier": "public"}},
			chosen:    "dns/b infra/other ",
			forbidden: "infra/closed ",
		},
		{selector: expression("tier", metav1.LabelSelectorOpIn, "internal", "x"), chosen: "dns/a "},
		{selector: expression("tier", metav1.LabelSelectorOpNotIn, "public"), chosen: "dns/a dns/bare "},
		{selector: expression("site", metav1.LabelSelectorOpExists), chosen: "dns/a "},
		{selector: expression("tier", metav1.LabelSelectorOpDoesNotExist), chosen: "dns/bare "},
		{selector: expression("tier", "Like", "p"), wantErr: true},
	} {
		z := &v1alpha1.DNSZone{ObjectMeta: metav1.ObjectMeta{Namespace: "dns"}, Spec: v1alpha1.DNSZoneSpec{ServerSelector: c.selector}}
		got, err := chooseServers(z, servers)
		if gotErr := err != nil; gotErr != c.wantErr {
			t.Errorf("%+v: error %v, want one: %t", c.selector, err, c.wantErr)
		}
		chosen, forbidden := "", ""
		for _, s := range got.servers {
			chosen += keyOf(s).String() + " "
		}
		for _, name := range got.forbidden {
			forbidden += name + " "
		}
		if chosen != c.chosen || forbidden != c.forbidden {
			t.Errorf("%+v: chosen %q, forbidden %q, %v; want %q, %q", c.selector, chosen, forbidden, err, c.chosen, c.forbidden)
		}
	}
}
