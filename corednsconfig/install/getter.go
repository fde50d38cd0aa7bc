package install

import (
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/client-go/discovery"
	"k8s.io/client-go/discovery/cached/memory"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/restmapper"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
)

// getter is Helm's access to a cluster. It only uses the given config, and no files of this machine.
type getter struct {
	config          *rest.Config
	namespace       string
	discoveryClient discovery.CachedDiscoveryInterface
	mapper          meta.RESTMapper
}

func newGetter(config *rest.Config, namespace string) *getter {
	g := &getter{config: config, namespace: namespace}
	if discoveryClient, err := discovery.NewDiscoveryClientForConfig(config); err == nil { // the typed clients return the same error
		g.discoveryClient = memory.NewMemCacheClient(discoveryClient)
		g.mapper = restmapper.NewDeferredDiscoveryRESTMapper(g.discoveryClient)
	}
	return g
}

// ToRESTConfig implements Helm's RESTClientGetter.
func (g *getter) ToRESTConfig() (*rest.Config, error) { return rest.CopyConfig(g.config), nil }

// ToDiscoveryClient implements Helm's RESTClientGetter.
func (g *getter) ToDiscoveryClient() (discovery.CachedDiscoveryInterface, error) {
	return g.discoveryClient, nil
}

// ToRESTMapper implements Helm's RESTClientGetter.
func (g *getter) ToRESTMapper() (meta.RESTMapper, error) { return g.mapper, nil }

// ToRawKubeConfigLoader implements Helm's RESTClientGetter. Helm only reads the namespace from it.
func (g *getter) ToRawKubeConfigLoader() clientcmd.ClientConfig {
	overrides := &clientcmd.ConfigOverrides{Context: clientcmdapi.Context{Namespace: g.namespace}}
	return clientcmd.NewDefaultClientConfig(*clientcmdapi.NewConfig(), overrides)
}
