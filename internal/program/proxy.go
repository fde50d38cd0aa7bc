package program

import (
	"os"
	"slices"
	"strings"
)

// BypassProxyInCluster makes a process in a pod reach its own API server, the cluster's Services and the cloud's metadata servers
// directly, because a proxy cannot reach them. It adds them to NO_PROXY, which all HTTP and gRPC clients and child processes read. A
// program must call it before its first request, because Go reads the variable only once.
func BypassProxyInCluster() {
	apiServer := os.Getenv("KUBERNETES_SERVICE_HOST")
	if apiServer == "" {
		return
	}
	hosts := []string{
		os.Getenv("NO_PROXY"), os.Getenv("no_proxy"),
		apiServer, "kubernetes.default", ".svc", ".cluster.local",
		"169.254.0.0/16", "fd00:ec2::/32", "metadata.google.internal",
	}
	hosts = slices.Compact(slices.DeleteFunc(hosts, func(host string) bool { return host == "" }))
	for _, name := range []string{"NO_PROXY", "no_proxy"} { // libraries differ in which one they prefer
		_ = os.Setenv(name, strings.Join(hosts, ",")) // only fails for text that a variable cannot have had
	}
}
