package release_test

import (
	"strings"

	"github.com/spokedns/spokedns/e2e/release"
)

// hasLeastPrivilege checks that the releases' service accounts have the permissions that they need, and no dangerous ones.
func (h *suite) hasLeastPrivilege() {
	for account, requests := range map[string]map[string]bool{
		release.Spoke + ":dns-webhook": {
			"list ingresses.networking.k8s.io --all-namespaces":   true,
			"watch services --all-namespaces":                     true,
			"create events --namespace spoke":                     true,
			"update ingresses.networking.k8s.io --all-namespaces": false,
			"patch services/bank --namespace default":             false,
			"get secrets/tsig --namespace spoke":                  false,
			"list secrets --all-namespaces":                       false,
			"get configmaps/dns-webhook --namespace spoke":        false,
			"create pods --namespace spoke":                       false,
			"get configmaps/coredns --namespace kube-system":      false,
			"create pods/exec --namespace center":                 false,
		},
		release.Home + ":dns-webhook": {
			"watch configmaps/spokedns-wan-ip --namespace home":  true,
			"update configmaps/spokedns-wan-ip --namespace home": false,
			"get configmaps/other --namespace home":              false,
		},
		release.Home + ":dns-ipcontroller": {
			"update configmaps/spokedns-wan-ip --namespace home":               true,
			"update leases.coordination.k8s.io/spokedns-ipcontroller -n home":  true,
			"update configmaps/dns-webhook --namespace home":                   false,
			"delete configmaps/spokedns-wan-ip --namespace home":               false,
			"update configmaps/spokedns-wan-ip --namespace center":             false,
			"update leases.coordination.k8s.io/spokedns-corednsconfig -n home": false,
			"list ingresses.networking.k8s.io --all-namespaces":                false,
			"list secrets --namespace home":                                    false,
			"list nodes":                                                       false,
		},
		release.Center + ":dns-corednsconfig": {
			"list secrets --namespace clusters":                 true,
			"get secrets/passwords --namespace center":          false,
			"patch dnsforwardings.dns.spokedns.io/landscape":    true,
			"list secrets --namespace kube-system":              false,
			"get secrets/tsig --namespace spoke":                false,
			"update configmaps/coredns --namespace kube-system": false, // allowed only through its kubeconfigs
			"delete pods --namespace kube-system":               false,
			"create dnsforwardings.dns.spokedns.io":             false,
			"delete dnsforwardings.dns.spokedns.io/landscape":   false, // only the Job for the removal may
			"delete dnsforwardings.dns.spokedns.io/other":       false,
		},
	} {
		for request, isAllowed := range requests {
			want := "no"
			if isAllowed {
				want = "yes"
			}
			args := append([]string{"auth", "can-i", "--as=system:serviceaccount:" + account}, strings.Fields(request)...)
			out, err := h.Kubectl(h.Context(), args...)
			if answer := strings.TrimSpace(out); answer != want {
				h.Errorf("may %s %s? %q, %v", account, request, answer, err)
			}
		}
	}
}
