package landscape

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"github.com/spokedns/spokedns/e2e/stack/cluster"
)

// The images of the pods, made of the programs of this checkout.
const (
	webhookImage     = "localhost/spokedns/webhook"
	externalDNSImage = "localhost/external-dns"
	imageTag         = "e2e"
)

// nameInController returns the controller's name for a cluster.
func nameInController(name string) string {
	if name == West {
		return "local"
	}
	return name
}

// installs returns spec.externalDNS, which gives every LoadBalancer Service a name. Each cluster writes to the central etcd with its own
// user, whose password is copied from the management cluster.
func (l *Landscape) installs() string {
	var b strings.Builder
	b.WriteString("  externalDNS:\n    drainTimeout: 3m\n    installs:\n")
	for _, name := range Names() {
		fmt.Fprintf(&b, `      - clusterSelector: {matchLabels: {dns.spokedns.io/cluster: %[1]s}}
        secrets: [{source: etcd-%[2]s, target: etcd}]
        values:
          image: {repository: %[3]s, tag: %[5]s}
          secrets: [{secretName: etcd, mountPath: /etc/etcd}]
          externalDNS:
            image: {repository: %[4]s, tag: %[5]s}
            sources: [service]
            serviceTypes: [LoadBalancer]
            fqdnTemplate: "{{.Name}}.%[6]s"
            txtOwnerId: <cluster.name>
          config:
            views:
              - name: internal
                zones: [%[6]s]
                ttl: 1m
                backend: {etcd: {endpoints: [%[7]q], prefix: %[8]s, username: %[9]s, passwordFile: /etc/etcd/password}}
                rules: [{action: keep}]
`, nameInController(name), name, webhookImage, externalDNSImage, imageTag,
			Zone(name), l.etcdFrom(name), l.config.Path, l.config.ClusterRole(name))
	}
	return b.String()
}

// etcdFrom is where the pods of a cluster reach the central etcd.
func (l *Landscape) etcdFrom(name string) string {
	return strings.Replace(l.etcd.Endpoint, "127.0.0.1", l.Clusters[name].HostIP.String(), 1)
}

// prepareInstalls imports the images into the clusters, and stores the passwords in the management cluster.
func (l *Landscape) prepareInstalls(ctx context.Context) error {
	webhook, err := cluster.Scratch(webhookImage+":"+imageTag, map[string]string{"/webhook": l.webhook}, []string{"/webhook"}, "65532:65532")
	if err != nil {
		return err
	}
	externalDNS, err := cluster.ToolImage(externalDNSImage+":"+imageTag, "external-dns-v0.24", "/external-dns")
	if err != nil {
		return err
	}
	for _, name := range Names() {
		if err := l.Clusters[name].Import(ctx, webhook, externalDNS); err != nil {
			return err
		}
		_, err := l.Clusters[West].Kubectl(ctx, "", "create", "secret", "generic", "etcd-"+name,
			"--namespace="+Platform, "--from-literal=password="+password)
		if err != nil {
			return err
		}
	}
	return nil
}

// account creates the controller's service account in a cluster, with exactly the permissions that "corednsconfig rights" prints.
// It returns the path of the account's kubeconfig.
func (l *Landscape) account(ctx context.Context, name string) (string, error) {
	c := l.Clusters[name]
	args := []string{"rights"}
	if l.Installs {
		file := filepath.Join(l.Dir, "forwarding.yaml")
		if err := os.WriteFile(file, []byte(l.Forwarding()), 0o600); err != nil {
			return "", err
		}
		args = append(args, "--forwarding="+file, "--cluster="+name)
	}
	rbac, err := exec.CommandContext(ctx, l.program, args...).Output()
	if err != nil {
		return "", fmt.Errorf("corednsconfig rights: %w", err)
	}
	if _, err := c.Kubectl(ctx, string(rbac), "apply", "--filename", "-"); err != nil {
		return "", err
	}

	token, err := c.Kubectl(ctx, "", "create", "token", "spokedns-corednsconfig", "--namespace=kube-system", "--duration=2h")
	if err != nil {
		return "", err
	}
	config, err := clientcmd.LoadFromFile(c.Kubeconfig)
	if err != nil {
		return "", err
	}
	user := config.Contexts[config.CurrentContext].AuthInfo
	config.AuthInfos[user] = &clientcmdapi.AuthInfo{Token: strings.TrimSpace(token)}
	path := filepath.Join(l.Dir, name+"-account.kubeconfig")
	return path, clientcmd.WriteToFile(*config, path)
}
