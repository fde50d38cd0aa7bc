package stack

import (
	"context"
	"fmt"
	"net"
	"net/url"
	"os/exec"
	"path/filepath"
	"strconv"

	"k8s.io/client-go/tools/clientcmd"
)

// Network is a network namespace with two veth links to the host. One leads to the API server and can be disconnected, the other leads to
// the address providers of a Site. It needs root, and is always removed with its stack.
type Network struct {
	Inside  string // the namespace's address on the link to the providers
	Outside string // the host's address on that link, for SiteConfig.Host

	*namespace
	api         vethPair
	apiListener net.Listener
}

// Network makes a network namespace from which the API server can be reached.
func (s *Stack) Network(ctx context.Context, api *APIServer) (*Network, error) {
	server, err := url.Parse(api.Config.Host)
	if err != nil {
		return nil, err
	}
	space, err := s.namespace(ctx, "network")
	if err != nil {
		return nil, err
	}
	n := &Network{namespace: space}
	if err := n.createLinks(server.Port()); err != nil {
		n.holder.Stop()
		return nil, fmt.Errorf("network namespace: %w", err)
	}
	go n.forward(server.Host)
	return n, nil
}

// createLinks creates both links, and listens for connections to the API server.
func (n *Network) createLinks(apiPort string) (err error) {
	if n.api, err = n.connect("api"); err != nil {
		return err
	}
	internet, err := n.connect("internet")
	if err != nil {
		return err
	}
	n.Outside, n.Inside = internet.outside, internet.inside
	n.apiListener, err = net.Listen("tcp", net.JoinHostPort(n.api.outside, apiPort))
	return err
}

// forward relays connections from the namespace to the API server, until the namespace is removed.
func (n *Network) forward(server string) {
	go func() {
		<-n.holder.Done()
		_ = n.apiListener.Close()
	}()
	for {
		client, err := n.apiListener.Accept()
		if err != nil {
			return
		}
		upstream, err := net.Dial("tcp", server)
		if err != nil {
			_ = client.Close()
			continue
		}
		go relay(client, upstream)
	}
}

// Kubeconfig writes a copy of a kubeconfig file for use inside the namespace, and returns its path.
func (n *Network) Kubeconfig(path string) (string, error) {
	config, err := clientcmd.LoadFromFile(path)
	if err != nil {
		return "", err
	}
	for _, cluster := range config.Clusters {
		cluster.Server = "https://" + n.apiListener.Addr().String()
	}
	path = filepath.Join(filepath.Dir(path), "inside-"+strconv.Itoa(n.holder.PID())+"-"+filepath.Base(path))
	return path, clientcmd.WriteToFile(*config, path)
}

// Cut takes the link to the API server down. Packets are dropped, but connections are not closed.
func (n *Network) Cut() error { return run(exec.Command(n.ip, "link", "set", n.api.device, "down")) }

// Mend brings the link to the API server up again.
func (n *Network) Mend() error { return run(exec.Command(n.ip, "link", "set", n.api.device, "up")) }
