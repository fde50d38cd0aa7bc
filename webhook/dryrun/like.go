package dryrun

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/internal/program"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/dryrun/externaldns"
	"github.com/spokedns/spokedns/webhook/dryrun/manifest"
	"github.com/spokedns/spokedns/webhook/dryrun/release"
)

// In this file, a release is a Helm release: the output of helm template. The exception is externaldns.Running.Release, which is the
// version of external-dns.

// Like are the flags that select the external-dns to simulate, and limit the time for reading.
type Like struct {
	Object    string        `name:"like" env:"-" group:"Command" placeholder:"FILE|KIND/NAME" help:"Take the configuration and external-dns's flags from a file with the output of helm template, or only the flags from the Deployment or Pod that runs it, as deployment/external-dns."`
	Namespace string        `short:"n" env:"-" group:"Command" default:"default" placeholder:"NAME" help:"Namespace of the webhook's pod or the object of --like, of manifests without one, and of a site's ConfigMap."`
	Release   string        `name:"external-dns-version" env:"-" group:"Command" placeholder:"VERSION" help:"Version of external-dns, such as v0.20.0. Default: that of --like or of the chart's pod, else the latest."`
	Timeout   time.Duration `env:"-" group:"Command" default:"1m" placeholder:"TIME" help:"How long reading the cluster and the zones may take."`
}

// ReadRelease sets Settings.Release, if a file is named. The configuration of the release is then used, unless flags give another one.
func (s *Settings) ReadRelease(l Like) error {
	if l.Object == "" || externaldns.IsObject(l.Object) {
		return nil
	}
	content, err := manifest.ReadFile(l.Object)
	if err != nil {
		return fmt.Errorf("--like=%s: must be a file with the output of helm template, or deployment/NAME, statefulset/NAME or pod/NAME: %w",
			l.Object, err)
	}
	if s.Release, err = release.Parse(l.Object, content, l.Namespace); err != nil {
		return fmt.Errorf("--like=%s: %w", l.Object, err)
	}
	return nil
}

// ConfiguredByRelease reports whether the configuration is that of Settings.Release.
func (s *Settings) ConfiguredByRelease() bool {
	if s.Release == nil || s.Release.Webhook == nil || s.Invocation.Config != "" {
		return false
	}
	// Environment variables may be meant for another webhook, so they are discarded. Only flags can replace the release's configuration.
	hasNoConfigurationFlags := s.Invocation.ForgetVariables()
	return hasNoConfigurationFlags
}

// Configuration returns the configuration to simulate.
func (s *Settings) Configuration() (*config.File, error) {
	if s.ConfiguredByRelease() {
		return s.Invocation.InPod(s.Release.Webhook)
	}
	return s.Invocation.Configuration()
}

// UseFlagsOf reads the flags of external-dns from the release or from the object that runs it, if one is named. It also sets the
// namespace in which the ConfigMaps of sites are expected.
func (s *Settings) UseFlagsOf(ctx context.Context, l Like) (err error) {
	_, namespaceErr := program.Namespace(os.Getenv("POD_NAMESPACE"), "")
	isOutsidePod := namespaceErr != nil
	if isOutsidePod || l.Object != "" {
		s.namespace = l.Namespace
	}
	var running *externaldns.Running
	s.like = l
	// The chart sets the variable. external-dns would take a name that begins with EXTERNAL_DNS for one of its flags.
	s.version = cmp.Or(l.Release, os.Getenv("TAG_OF_EXTERNAL_DNS"))
	if s.Release != nil {
		running = s.Release.ExternalDNS
		s.namespace = s.Release.Namespace
	} else if l.Object != "" {
		if running, err = externaldns.FindRunning(ctx, s.Cluster, l.Namespace, l.Object); err != nil {
			return fmt.Errorf("--like=%s in namespace %s (--namespace): %w", l.Object, l.Namespace, err)
		}
	}
	if running == nil {
		s.useFlagsOfPod()
		return nil
	}

	s.OtherProvider = running.HasOtherProvider()
	if l.Release == "" {
		s.useVersionOf(running)
	}
	s.noteFlagsOfOtherVersion(running)
	return s.mergeFlagsOf(running)
}

// useFlagsOfPod adds the flags that the chart gives to the external-dns in this pod, except those that the configuration repeats.
func (s *Settings) useFlagsOfPod() {
	flags, areKnown := externaldns.FlagsOfChart()
	if !areKnown || !s.runsInPod() {
		return
	}
	texts, lists := repeatedFlags(&config.File{})
	for _, name := range slices.AppendSeq(slices.Collect(maps.Keys(texts)), maps.Keys(lists)) {
		flags = externaldns.WithValues(flags, name, nil)
	}
	s.Flags = externaldns.MergeFlags(s.Flags, flags)
}

// noteFlagsOfOtherVersion adds notes about the flags that are renamed or unknown in the simulated version of external-dns.
func (s *Settings) noteFlagsOfOtherVersion(running *externaldns.Running) {
	for _, old := range running.Renamed {
		s.Notes = append(
			s.Notes,
			fmt.Sprintf("--%s is called --%s since external-dns v0.22: rename it with the update", old, externaldns.RenamedFlags()[old]),
		)
	}
	if len(running.Unknown) > 0 {
		s.Notes = append(
			s.Notes,
			"ignored, because this program does not know these flags of another release of external-dns: "+running.UnknownNames(),
		)
	}
}

// mergeFlagsOf adds the flags of an external-dns to the user's. It ignores those whose values cannot be read, but fails for the --txt-
// flags, which determine the records that external-dns owns.
func (s *Settings) mergeFlagsOf(running *externaldns.Running) error {
	var unreadable []string
	s.Flags, unreadable = externaldns.SplitHidden(externaldns.MergeFlags(s.Flags, s.withOwnEncryptionKey(running.Flags)))
	switch {
	case slices.ContainsFunc(unreadable, func(flag string) bool { return strings.HasPrefix(flag, "--txt-") }):
		return fmt.Errorf(
			"--like=%s: its flags %s have values from a Secret, ConfigMap or file: give them after --",
			s.like.Object,
			strings.Join(unreadable, " "),
		)
	case len(unreadable) > 0:
		s.Notes = append(
			s.Notes,
			"ignored, because their values are in a Secret, ConfigMap or file: "+strings.Join(unreadable, " ")+
				"; put them after -- if they are needed",
		)
	}
	return nil
}

// withOwnEncryptionKey replaces the encryption key in the flags of external-dns, which usually comes from a Secret, by this program's
// own. Empty zones need no encryption.
func (s *Settings) withOwnEncryptionKey(flags []string) []string {
	const keyFlag = "txt-encrypt-aes-key"
	switch key := s.Invocation.Options.ExternalDNS.TXTEncryptAESKey; {
	case !externaldns.HasFlag(flags, keyFlag):
		return flags
	case key != "":
		return externaldns.WithValues(flags, keyFlag, []string{key})
	case s.EmptyZones:
		withoutKey := externaldns.WithValues(flags, keyFlag, nil)
		return externaldns.WithValues(withoutKey, "txt-encrypt-enabled", nil)
	}
	return flags
}

// useVersionOf selects the version of external-dns to simulate, which is usually the running one. But an external-dns that does not use
// this webhook yet will be replaced by the chart's. s.version then stays empty, which means the latest version.
func (s *Settings) useVersionOf(running *externaldns.Running) {
	simulatesStateBeforeChange := s.IsFormerRelease
	willBeUpgraded := s.OtherProvider && !simulatesStateBeforeChange && running.Before(externaldns.Latest)
	if !willBeUpgraded {
		s.version = running.Release
		return
	}
	s.Notes = append(s.Notes, fmt.Sprintf("external-dns %s has another provider: planned for v0.%d, which the chart installs",
		running.Release, externaldns.Latest))
}

// Version returns the version of external-dns after UseFlagsOf. It is "" for the latest.
func (s *Settings) Version() string { return s.version }
