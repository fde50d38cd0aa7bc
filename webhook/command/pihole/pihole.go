// Package pihole is the command serve-pihole: it serves external-dns's provider for Pi-hole as a webhook. external-dns itself can only do
// that at port 8888, so the chart runs this command if another provider in the pod has that port.
package pihole

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"net/url"

	"github.com/sirupsen/logrus" //nolint:depguard // the log of external-dns
	"golang.org/x/sync/errgroup"
	"sigs.k8s.io/external-dns/endpoint"
	upstream "sigs.k8s.io/external-dns/pkg/apis/externaldns"
	provider "sigs.k8s.io/external-dns/provider/pihole"
	"sigs.k8s.io/external-dns/provider/webhook/api"

	"github.com/spokedns/spokedns/internal/httpserver"
	"github.com/spokedns/spokedns/internal/program"
	"github.com/spokedns/spokedns/webhook/dryrun/externaldns"
)

const help = `Usage: spokedns serve-pihole --listen=127.0.0.1:8886 --pihole-server=URL

Serve external-dns's provider for Pi-hole 6 as a webhook, for the backend chain.
The chart runs this command. Besides --listen, it reads the flags of
external-dns, and their variables, such as EXTERNAL_DNS_PIHOLE_PASSWORD.`

// Run serves the provider until ctx ends. It only connects to Pi-hole for a request, so it also starts while Pi-hole is down.
func Run(ctx context.Context, args []string, stdout, stderr io.Writer) error {
	if externaldns.HasFlag(args, "help") {
		_, err := fmt.Fprintln(stdout, help)
		return err
	}
	listen, config, err := parse(args)
	if err != nil {
		return err
	}
	if err := configureProviderLog(config, stderr); err != nil {
		return err
	}
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", listen)
	if err != nil {
		return fmt.Errorf("--listen: %w", err)
	}
	defer listener.Close()
	return serve(ctx, listener, config, program.Logger(stderr, config.LogFormat, slog.LevelWarn))
}

// parse returns the address of the webhook, and the settings of the provider.
func parse(args []string) (listen string, _ *upstream.Config, _ error) {
	listen, _ = externaldns.FlagValue(args, "listen")
	if address, err := netip.ParseAddrPort(listen); err != nil || !address.Addr().IsLoopback() {
		return "", nil, fmt.Errorf("--listen: %q: must be a loopback address such as 127.0.0.1:8886, because the webhook has no login", listen)
	}
	const versionFlag = "pihole-api-version" // of external-dns up to v0.21
	if version, isGiven := externaldns.FlagValue(args, versionFlag); isGiven && version != "6" {
		return "", nil, fmt.Errorf("--%s: %q: must be 6", versionFlag, version)
	}
	args = externaldns.WithValues(externaldns.WithValues(args, "listen", nil), versionFlag, nil)

	config := upstream.NewConfig()
	required := []string{"--provider=pihole", "--source=fake", "--policy=sync"} // external-dns requires them, but they have no effect here
	if err := config.ParseFlags(externaldns.MergeFlags(args, required)); err != nil {
		return "", nil, err
	}
	if server, err := url.Parse(config.PiholeServer); err != nil || server.Host == "" {
		return "", nil, errors.New("--pihole-server: must be the URL of Pi-hole without /admin, such as http://192.168.1.2")
	}
	return listen, config, nil
}

// configureProviderLog applies the flags to the global logger, which is the only one that external-dns's packages use.
func configureProviderLog(config *upstream.Config, to io.Writer) error {
	level, err := logrus.ParseLevel(config.LogLevel)
	if err != nil {
		return fmt.Errorf("--log-level: %w", err)
	}
	logrus.SetLevel(level)
	logrus.SetOutput(to)
	if config.LogFormat == "json" {
		logrus.SetFormatter(&logrus.JSONFormatter{})
	}
	return nil
}

// serve runs the provider behind the listener, and a relay between the provider and Pi-hole.
func serve(ctx context.Context, listener net.Listener, config *upstream.Config, log *slog.Logger) error {
	relayListener, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	defer relayListener.Close()
	webhook, err := newWebhook(ctx, *config, "http://"+relayListener.Addr().String())
	if err != nil {
		return err
	}
	pihole := newSession(config.PiholeServer, config.PiholePassword, config.PiholeTLSInsecureSkipVerify)

	servers, running := errgroup.WithContext(ctx)
	for l, handler := range map[net.Listener]http.Handler{listener: webhook, relayListener: newRelay(pihole)} {
		server := httpserver.New(handler, log)
		server.BaseContext = func(net.Listener) context.Context { return running }
		context.AfterFunc(running, func() { _ = server.Close() })
		servers.Go(func() error { return server.Serve(l) })
	}
	err = servers.Wait()
	if err := pihole.logOut(context.WithoutCancel(ctx)); err != nil {
		log.WarnContext(ctx, "the session stays open until Pi-hole ends it", "error", err)
	}
	if errors.Is(err, http.ErrServerClosed) {
		return nil
	}
	return err
}

// newWebhook returns external-dns's webhook server with its provider, which sends its calls to the relay.
func newWebhook(ctx context.Context, config upstream.Config, relayURL string) (http.Handler, error) {
	config.PiholeServer, config.PiholePassword = relayURL, ""
	p, err := provider.New(ctx, &config, endpoint.NewDomainFilterWithOptions(
		endpoint.WithDomainFilter(config.DomainFilter), endpoint.WithDomainExclude(config.DomainExclude),
		endpoint.WithRegexDomainFilter(config.RegexDomainFilter), endpoint.WithRegexDomainExclude(config.RegexDomainExclude),
	))
	if err != nil {
		return nil, err
	}
	server := &api.WebhookServer{Provider: p}
	mux := http.NewServeMux()
	mux.HandleFunc("/{$}", server.NegotiateHandler)
	mux.HandleFunc(api.UrlRecords, server.RecordsHandler)
	mux.HandleFunc(api.UrlAdjustEndpoints, server.AdjustEndpointsHandler)
	return mux, nil
}
