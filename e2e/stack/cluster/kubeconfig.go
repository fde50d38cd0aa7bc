package cluster

import (
	"context"
	"fmt"
	"net"
	"os/exec"
	"path/filepath"
	"strings"

	"k8s.io/client-go/rest"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/internal/pki"
)

// writeKubeconfigs writes one kubeconfig per client, and sets Kubeconfig and Config to the administrator's.
func (c *Cluster) writeKubeconfigs(ca *pki.Authority, clients map[string]pki.Subject) error {
	server := "https://" + net.JoinHostPort(c.NodeIP.String(), "6443")
	for file, subject := range clients {
		p, err := ca.Issue(subject)
		if err != nil {
			return err
		}
		err = stack.WriteKubeconfig(c.kubeconfig(file), c.Name, clientcmdapi.Cluster{Server: server, CertificateAuthorityData: ca.PEM},
			clientcmdapi.AuthInfo{ClientCertificateData: p.Cert, ClientKeyData: p.Key})
		if err != nil {
			return err
		}
	}
	c.Kubeconfig = c.kubeconfig("admin")
	config, err := stack.ConfigFor(c.Kubeconfig)
	if err != nil {
		return err
	}
	config.WarningHandler = rest.NoWarnings{}
	c.Config = config
	return nil
}

func (c *Cluster) kubeconfig(client string) string {
	return filepath.Join(c.Dir, "kubeconfig", client)
}

// apiServerReady checks the API server's /readyz.
func (c *Cluster) apiServerReady(ctx context.Context) error {
	client, err := rest.HTTPClientFor(c.Config)
	if err != nil {
		return err
	}
	return stack.AnswersOK(client, c.Config.Host+"/readyz")(ctx)
}

// Kubectl runs kubectl as the administrator, and returns its standard output. stdin can be a manifest for `apply -f -`. An error includes
// the standard error output.
func (c *Cluster) Kubectl(ctx context.Context, stdin string, args ...string) (string, error) {
	program, err := stack.Tool("kubectl")
	if err != nil {
		return "", err
	}
	cmd := exec.CommandContext(ctx, program, append([]string{"--kubeconfig", c.Kubeconfig}, args...)...)
	cmd.Env = append(cmd.Environ(), stack.RareGC)
	cmd.Stdin = strings.NewReader(stdin)
	out, err := output(cmd)
	if err != nil {
		return out, fmt.Errorf("kubectl %s: %w", strings.Join(args, " "), err)
	}
	return out, nil
}
