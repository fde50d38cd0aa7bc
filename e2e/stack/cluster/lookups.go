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

// Lookups is a running process of the command rollout/lookups. That client queries a DNS server continuously until its standard input
// is closed, and then prints a Tally as JSON.
type Lookups struct {
	cmd *exec.Cmd
	in  io.Closer
	out io.Reader
}

// Tally is the client's final report.
type Tally struct {
	Asked  int
	Failed []string
	Worst  time.Duration // the longest response time
}

// StartLookups starts cmd, which must run the client.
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

// Stop waits until the client has sent its minimum number of queries, and returns its report.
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

// AskNames starts the client, whose path is program, on the node. It queries the cluster DNS for names that every cluster has.
func (c *Cluster) AskNames(ctx context.Context, program string, options ...string) (*Lookups, error) {
	server := net.JoinHostPort(c.DNSIP.String(), "53")
	args := slices.Concat([]string{program}, options,
		[]string{server, "kubernetes.default.svc." + Domain, "kube-dns.kube-system.svc." + Domain})
	return StartLookups(c.Command(ctx, args...))
}
