package page

import "github.com/spokedns/spokedns/webhook/claim"

// Kubectl returns the command that shows an object. Names from the API server need no quotes.
func Kubectl(r claim.Ref) string {
	kind := r.Kind
	switch kind {
	case "crd": // the name of a DNSEndpoint in external-dns's --source
		kind = "dnsendpoint"
	case "gateway", "virtualservice":
		kind += "s.networking.istio.io" // the Gateway API has a gateway, too
	case "ingressroute", "ingressroutetcp", "ingressrouteudp":
		kind += "s.traefik.io"
	case "route":
		kind += "s.route.openshift.io"
	}
	command := "kubectl"
	if r.Namespace != "" {
		command += " -n " + r.Namespace
	}
	return command + " get " + kind + " " + r.Name + " -o yaml"
}
