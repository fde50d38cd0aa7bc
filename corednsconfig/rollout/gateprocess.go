package rollout

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/coredns/caddy/caddyfile"
	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
)

// maxOutput is how many bytes of CoreDNS's output are reported, from its end.
const maxOutput = 2048

// tryLocally tests a configuration in a CoreDNS on this machine, without the plugins that need a cluster.
func (r *rollout) tryLocally(ctx context.Context, t trial) (trialResult, error) {
	dir, err := os.MkdirTemp("", "spokedns-trial-")
	if err != nil {
		return trialResult{}, err
	}
	defer func() { _ = os.RemoveAll(dir) }()

	port, err := freePort(ctx)
	if err != nil {
		return trialResult{}, err
	}
	text, err := standalone(dir, t, port)
	if err != nil {
		return trialResult{Output: err.Error()}, nil // counts as a configuration that does not load
	}
	file := filepath.Join(dir, "standalone")
	if err := os.WriteFile(file, text, 0o600); err != nil {
		return trialResult{}, err
	}
	return r.examineLocalCoreDNS(ctx, t, dir, file, port)
}

// examineLocalCoreDNS starts CoreDNS in dir with the configuration in file, queries it at the port, and stops it.
func (r *rollout) examineLocalCoreDNS(ctx context.Context, t trial, dir, file string, port int) (trialResult, error) {
	output, err := os.Create(filepath.Join(dir, "output"))
	if err != nil {
		return trialResult{}, err
	}
	defer output.Close()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	cmd := exec.CommandContext(ctx, r.opts.Command[0], slices.Concat(r.opts.Command[1:], []string{"-conf", file})...)
	cmd.Stdout = output
	cmd.Stderr = output
	cmd.Dir = dir
	if err := cmd.Start(); err != nil {
		return trialResult{}, err
	}
	done := make(chan struct{})
	go func() {
		_ = cmd.Wait()
		close(done)
	}()
	defer func() {
		cancel()
		<-done
	}()

	dial := func(ctx context.Context) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(port)))
	}
	ended := func(context.Context) (string, bool) {
		select {
		case <-done:
			message, _ := os.ReadFile(output.Name())
			tail := string(message[max(0, len(message)-maxOutput):])
			return strings.TrimSpace(strings.ToValidUTF8(tail, "")), true
		default:
			return "", false
		}
	}
	return examineTrial(ctx, t, dial, ended), nil
}

func freePort(ctx context.Context) (int, error) {
	l, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return 0, err
	}
	defer l.Close()
	return l.Addr().(*net.TCPAddr).Port, nil
}

// standalone converts a trial's Corefile for a CoreDNS outside the cluster. It listens on one loopback port, has fixed
// answers instead of the kubernetes plugin, and no plugins that open other ports. The trial's files are written to dir,
// which must exist.
func standalone(dir string, t trial, port int) ([]byte, error) {
	main, err := writeTrialFiles(dir, t)
	if err != nil {
		return nil, err
	}
	text, err := os.ReadFile(main)
	if err != nil {
		return nil, err
	}
	blocks, err := caddyfile.Parse(main, bytes.NewReader(text), nil)
	if err != nil {
		return nil, err
	}

	clusterPort := dnsPort(t.Site)
	var b strings.Builder
	for _, block := range blocks {
		keys := standaloneKeys(block.Keys, t, clusterPort, port)
		if len(keys) == 0 {
			continue
		}
		fmt.Fprintf(&b, "%s {\n    bind 127.0.0.1\n", strings.Join(keys, " "))
		for _, name := range slices.Sorted(maps.Keys(block.Tokens)) {
			writeDirective(&b, name, block.Tokens[name], t)
		}
		b.WriteString("}\n")
	}
	return []byte(b.String()), nil
}

// writeTrialFiles writes the Corefile and the files that it imports below dir, and returns the path of the Corefile.
func writeTrialFiles(dir string, t trial) (string, error) {
	path := cmp.Or(t.Process.Path, "/etc/coredns/Corefile")
	files := map[string][]byte{}
	maps.Copy(files, t.Process.Imports)
	files[path] = t.Corefile
	for name, content := range files {
		at := filepath.Join(dir, filepath.FromSlash(name))
		if err := os.MkdirAll(filepath.Dir(at), 0o700); err != nil {
			return "", err
		}
		if err := os.WriteFile(at, resolvePaths(dir, content, t.Process.Env), 0o600); err != nil {
			return "", err
		}
	}
	return filepath.Join(dir, filepath.FromSlash(path)), nil
}

// resolvePaths replaces known variables, and moves absolute imports to dir.
func resolvePaths(dir string, content []byte, env map[string]string) []byte {
	for name, value := range env {
		content = bytes.ReplaceAll(content, []byte("{$"+name+"}"), []byte(value))
		content = bytes.ReplaceAll(content, []byte("{%"+name+"%}"), []byte(value))
	}
	absoluteImport := regexp.MustCompile(`(?m)^([ \t]*import[ \t]+)/`)
	return absoluteImport.ReplaceAll(content, []byte("${1}"+dir+"/"))
}

// standaloneKeys returns the addresses of a block that belong to cluster DNS, with our port. Others are omitted. For example, with
// clusterPort 53 and port 1053, "dns://.:53" becomes ".:1053", and "tls://.:853" and "other.example:54" are omitted.
func standaloneKeys(keys []string, t trial, clusterPort, port int) []string {
	var out []string
	for _, key := range keys {
		key, hasDNSScheme := strings.CutPrefix(strings.TrimSuffix(key, ","), "dns://")
		if !hasDNSScheme && strings.Contains(key, "://") {
			continue
		}
		zone, keyPort := key, strconv.Itoa(cmp.Or(t.Process.Port, 53))
		if i := strings.LastIndex(key, ":"); i >= 0 {
			zone, keyPort = key[:i], key[i+1:]
		}
		if keyPort == strconv.Itoa(clusterPort) {
			out = append(out, zone+":"+strconv.Itoa(port))
		}
	}
	return out
}

// fixedClusterAnswers replaces the kubernetes plugin. Its arguments are the cluster's domain, and a pattern for the only name that exists.
const fixedClusterAnswers = `    template IN A %[1]s {
        match ^%[2]s$
        answer "{{ .Name }} 5 IN A 192.0.2.1"
        fallthrough
    }
    template IN ANY %[1]s {
        rcode NXDOMAIN
    }
`

func writeDirective(b *strings.Builder, name string, tokens []caddyfile.Token, t trial) {
	switch name {
	case "bind", "health", "ready", "prometheus", "reload", "pprof", "trace", "dnstap", "loop", "autopath", "k8s_external", "tls":
		// omitted outside the cluster
	case "kubernetes":
		fmt.Fprintf(b, fixedClusterAnswers, dns.Fqdn(t.Domain), regexp.QuoteMeta(kubernetesService(t.Domain).Name))
	default:
		writeTokens(b, tokens)
	}
}

// writeTokens writes the tokens with their original line breaks.
func writeTokens(b *strings.Builder, tokens []caddyfile.Token) {
	const noLine = -1 // so that the first token begins a line
	line, file := noLine, ""
	for _, token := range tokens {
		if token.Line != line || token.File != file {
			b.WriteString("\n   ")
			line, file = token.Line, token.File
		}
		b.WriteString(" " + corefile.Quote(token.Text))
	}
	b.WriteString("\n")
}
