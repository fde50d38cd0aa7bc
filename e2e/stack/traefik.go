package stack

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
)

// TraefikConfig describes a Traefik that serves Ingresses, Gateways and IngressRoutes.
type TraefikConfig struct {
	Cluster *APIServer // must have the Gateway API's CRDs, and those of ApplyTraefikCRDs
	Class   string     // its ingress class, and the value of the label "class" of its GatewayClasses
	Service string     // namespace/name of the Service whose address it writes into the statuses
	Host    string     // loopback address to listen on
	Port    int        // for HTTP; the listeners of its Gateways must have this port
}

// Traefik starts the real Traefik, and waits until it listens. It neither checks for a new version nor sends usage statistics.
func (s *Stack) Traefik(ctx context.Context, c TraefikConfig) (*Part, error) {
	program, err := Tool("traefik")
	if err != nil {
		return nil, err
	}
	namespace, service, _ := strings.Cut(c.Service, "/")
	address := net.JoinHostPort(c.Host, strconv.Itoa(c.Port))
	cmd := exec.Command(program,
		"--global.checknewversion=false", "--global.sendanonymoususage=false",
		"--log.level=INFO", "--log.nocolor",
		"--entrypoints.web.address="+address, "--ping.entrypoint=web",
		"--providers.providersthrottleduration=100ms",

		"--providers.kubernetesingress.ingressclass="+c.Class,
		"--providers.kubernetesingress.ingressendpoint.publishedservice="+c.Service,
		"--providers.kubernetesgateway.labelselector=class="+c.Class,
		"--providers.kubernetesgateway.statusaddress.service.namespace="+namespace,
		"--providers.kubernetesgateway.statusaddress.service.name="+service,
		"--providers.kubernetescrd.ingressclass="+c.Class,

		// An EndpointSlice cannot have a loopback address, so the backends are Services of the type ExternalName.
		"--providers.kubernetesingress.allowexternalnameservices", "--providers.kubernetescrd.allowexternalnameservices",
	)
	// Traefik would prefer a configuration file in the home directory to its flags, and a pod's variables to the kubeconfig.
	cmd.Dir = s.Dir
	cmd.Env = []string{"HOME=" + s.Dir, "KUBECONFIG=" + c.Cluster.Kubeconfig, RareGC}
	return s.Start(ctx, "traefik-"+c.Class, AnswersOK(http.DefaultClient, "http://"+address+"/ping"), cmd)
}

// ApplyTraefikCRDs installs TraefikCRDs, and minimal CRDs for the other kinds without which Traefik reads no IngressRoute.
func (a *APIServer) ApplyTraefikCRDs(ctx context.Context) error {
	routers, err := TraefikCRDs()
	if err != nil {
		return err
	}
	var others strings.Builder
	for _, kind := range []string{
		"Middleware", "MiddlewareTCP", "ServersTransport", "ServersTransportTCP", "TLSOption", "TLSStore", "TraefikService",
	} {
		fmt.Fprintf(&others, `---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: %[2]s.traefik.io}
spec:
  group: traefik.io
  scope: Namespaced
  names: {kind: %[1]s, plural: %[2]s}
  versions: [{name: v1alpha1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]
`, kind, strings.ToLower(kind)+"s")
	}
	const file = "traefik-crds.yaml"
	if err := writeFiles(a.dir, map[string]string{file: others.String()}); err != nil {
		return err
	}
	return a.ApplyCRDs(ctx, routers, filepath.Join(a.dir, file))
}
