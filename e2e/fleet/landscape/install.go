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
		placeholders := strings.NewReplacer(
			"$SELECTED", nameInController(name),
			"$CLUSTER", name,
			"$WEBHOOK_IMAGE", webhookImage,
			"$EXTERNAL_DNS_IMAGE", externalDNSImage,
			"$TAG", imageTag,
			"$ZONE", Zone(name),
			"$ENDPOINT", l.etcdFrom(name),
			"$PREFIX", l.config.Path,
			"$USER", l.config.ClusterRole(name),
		)
		b.WriteString(placeholders.Replace(`      - clusterSelector: {matchLabels: {dns.spokedns.io/cluster: $SELECTED}}
        secrets: [{source: etcd-$CLUSTER, target: etcd}]
        values:
          image: {repository: $WEBHOOK_IMAGE, tag: $TAG}
          secrets: [{secretName: etcd, mountPath: /etc/etcd}]
          externalDNS:
            image: {repository: $EXTERNAL_DNS_IMAGE, tag: $TAG}
            sources: [service]
            serviceTypes: [LoadBalancer]
            fqdnTemplate: "{{.Name}}.$ZONE"
            txtOwnerId: <cluster.name>
          config:
            views:
              - name: internal
                zones: [$ZONE]
                ttl: 1m
                backend: {etcd: {endpoints: ["$ENDPOINT"], prefix: $PREFIX, username: $USER, passwordFile: /etc/etcd/password}}
                rules: [{action: keep}]
`))
	}
	return b.String()
}

// etcdFrom is where the pods of a cluster reach the central etcd.
func (l *Landscape) etcdFrom(name string) string {
	return strings.Replace(l.etcd.Endpoint, "127.0.0.1", l.Clusters[name].HostIP.String(), 1)
}

// prepareInstalls imports the images into the clusters, and stores the passwords in the management cluster.
func (l *Landscape) prepareInstalls(ctx context.Context) error {
	const nonRootUser = "65532:65532"
	webhook, err := cluster.Scratch(webhookImage+":"+imageTag, map[string]string{"/webhook": l.webhook}, []string{"/webhook"}, nonRootUser)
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
