package cluster

import (
	"context"
	"encoding/json"
	"io"
	"net"
	"os"
	"os/exec"
	"slices"
	"time"
)

// Lookups is a running client that asks a DNS server for names without pause: the program rollout/lookups.
type Lookups struct {
	cmd *exec.Cmd
	in  io.Closer
	out io.Reader
}

// Tally is what such a client says in the end.
type Tally struct {
	Asked  int
	Failed []string
	Worst  time.Duration // of an answer
}

// StartLookups starts the client, wherever the command runs it.
func StartLookups(cmd *exec.Cmd) (*Lookups, error) {
	cmd.Stderr = os.Stderr
	in, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	return &Lookups{cmd, in, out}, cmd.Start()
}

// Stop ends the client as soon as it has asked often enough.
func (l *Lookups) Stop() (t Tally, err error) {
	if err := l.in.Close(); err != nil {
		return t, err
	}
	text, err := io.ReadAll(l.out)
	if err != nil {
		return t, err
	}
	if err := l.cmd.Wait(); err != nil {
		return t, err
	}
	return t, json.Unmarshal(text, &t)
}

// AskNames asks the cluster's DNS from its node for names that every cluster has. program is where the client is.
func (c *Cluster) AskNames(ctx context.Context, program string, options ...string) (*Lookups, error) {
	server := net.JoinHostPort(c.DNSIP.String(), "53")
	args := slices.Concat([]string{program}, options,
		[]string{server, "kubernetes.default.svc." + Domain, "kube-dns.kube-system.svc." + Domain})
	return StartLookups(c.Command(ctx, args...))
}
