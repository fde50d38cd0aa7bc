package plan

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/dryrun"
	"github.com/spokedns/spokedns/webhook/dryrun/manifest"
	"github.com/spokedns/spokedns/webhook/dryrun/preview"
	"github.com/spokedns/spokedns/webhook/dryrun/release"
)

// base is what --diff compares with: old manifests, an old configuration (a file or a release), both or neither.
// Everything that belongs to the base is called old, as opposed to current.
type base struct {
	manifests, configPath *oldPath // nil if they are not given
	settings              dryrun.Settings
	file                  *config.File      // the old configuration; nil if it is empty or invalid
	objects               *manifest.Objects // nil without manifests
	plan                  *preview.Plan     // the result of the base; nil until it is known
	errors                []string          // errors in the base; only shown as notes, because the change may correct them
}

// oldPath is a path of --diff. It is read only once, because it may be a pipe.
type oldPath struct {
	name    string
	folder  bool
	content []byte
	err     error
	release *release.Release // the release in the file; only parsed if --like names a release, too

	isInstalled bool // it is no path, but the release in the cluster
}

// read returns the manifests at the path.
func (p *oldPath) read(in manifest.Input) (*manifest.Objects, []manifest.Problem) {
	in.Paths = []string{p.name}
	if !p.folder {
		in.Paths = []string{"-"}
		in.Stdin = bytes.NewReader(p.content)
		in.StdinName = p.name
	}
	return manifest.Read(in)
}

var manifestField = regexp.MustCompile(`\bapiVersion"?\s*:`)

// classifyDiff decides by their content which path of --diff has the old configuration, and which the old manifests. The file of a
// release can have both. current is the release of --like, or nil.
func (opts *flags) classifyDiff(paths []*oldPath, current *release.Release) (*base, error) {
	oldRelease := smallestRelease(paths)
	b := &base{configPath: oldRelease}
	releaseHasManifests := oldRelease != nil && len(paths) == 1 && opts.releaseFileHasManifests(oldRelease.release, current)

	// An empty file comes last, and is taken as the configuration or the manifests, whichever is still missing.
	longestFirst := func(p, q *oldPath) int { return len(q.content) - len(p.content) }
	slices.SortStableFunc(paths, longestFirst)
	plansManifests := len(opts.File) > 0
	for _, p := range paths {
		switch {
		case p == oldRelease && !releaseHasManifests: // it is already the configuration
		case plansManifests && b.takesAsManifests(p):
			if b.manifests != nil {
				return nil, sameKindError(b.manifests, p, "manifests")
			}
			b.manifests = p
		default:
			if b.configPath != nil {
				return nil, sameKindError(b.configPath, p, "configuration files")
			}
			b.configPath = p
		}
	}
	return b, nil
}

// smallestRelease returns the path with the old release, or nil. The manifests of a whole cluster contain the release, too, so it chooses
// the file with the fewest objects.
func smallestRelease(paths []*oldPath) (smallest *oldPath) {
	for _, p := range paths {
		if p.release == nil {
			continue
		}
		if smallest == nil || p.release.Objects.Count < smallest.release.Objects.Count {
			smallest = p
		}
	}
	return smallest
}

func sameKindError(first, second *oldPath, kind string) error {
	return fmt.Errorf("--diff: %s and %s are both taken for %s: must be one configuration file or, with --like=FILE, one release, "+
		"and with --file one existing folder or file with manifests", first.name, second.name, kind)
}

// readOldPaths reads the paths of --diff.
func (opts *flags) readOldPaths(current *release.Release) (paths []*oldPath) {
	for _, name := range opts.Diff {
		info, err := os.Stat(name)
		p := &oldPath{name: name, folder: err == nil && info.IsDir()}
		p.content, p.err = manifest.ReadFile(name)
		if p.err == nil && current != nil {
			p.release, _ = release.Parse(name, p.content, opts.Namespace) // a file that is no release has manifests or a configuration
		}
		paths = append(paths, p)
	}
	return paths
}

// String names the base in messages.
func (b *base) String() string {
	if b.configPath != nil && b.configPath.isInstalled {
		return b.configPath.name
	}
	var names []string
	for _, p := range []*oldPath{b.manifests, b.configPath} {
		if p != nil {
			names = append(names, p.name)
		}
	}
	return "--diff=" + strings.Join(slices.Compact(names), " --diff=")
}

// takesAsManifests reports whether a path has manifests, or is an empty file while the base already has a configuration.
func (b *base) takesAsManifests(p *oldPath) bool {
	if p.folder || manifestField.Match(p.content) {
		return true
	}
	isEmpty := p.err == nil && len(bytes.TrimSpace(p.content)) == 0
	return isEmpty && b.configPath != nil
}

// releaseFileHasManifests reports whether the file with an old release also has the old manifests.
func (opts *flags) releaseFileHasManifests(old, current *release.Release) bool {
	currentFileHasBoth := slices.Contains(opts.File, opts.Object) // --file and --like name the same file
	if currentFileHasBoth {
		return true
	}
	// An object with host names counts as a manifest if it is neither in the current release nor in the old release's namespace.
	isOutsideRelease := func(ref manifest.Ref) bool { return current.Objects.Find(ref) == nil && ref.Namespace != old.Namespace }
	return len(opts.File) > 0 && slices.ContainsFunc(old.Objects.WithHosts(), isOutsideRelease)
}

// readOld returns the base in some paths. For the rest, the base has the current settings and configuration.
func (opts *flags) readOld(paths []*oldPath, settings *dryrun.Settings, f *config.File) (*base, error) {
	b, err := opts.classifyDiff(paths, settings.Release)
	if err != nil {
		return nil, err
	}
	b.settings = *settings
	b.file = f
	if err := b.readConfiguration(); err != nil {
		return nil, fmt.Errorf("%s: %w", b, err)
	}
	if b.manifests == nil {
		return b, nil
	}

	input := opts.input(&b.settings)
	input.Previous = &manifest.Objects{} // if this is set, an empty folder causes no warning
	var problems []manifest.Problem
	b.objects, problems = b.manifests.read(input)
	for _, problem := range problems {
		b.errors = append(b.errors, "--diff: "+problem.Error())
	}
	return b, nil
}

// readConfiguration sets b.file to the old configuration, if --diff names one. An invalid one is an error if only rules are compared.
// Otherwise it is a note, because the change may correct it.
func (b *base) readConfiguration() (err error) {
	switch {
	case b.configPath == nil:
		return nil
	case b.configPath.err != nil:
		return b.configPath.err
	case b.configPath.release == nil: // a plain configuration file
		b.file, err = b.settings.Invocation.OtherFile(b.configPath.name, b.configPath.content)
	default:
		b.settings.Release = b.configPath.release
		b.settings.IsFormerRelease = true
		if b.settings.ConfiguredByRelease() {
			b.file, err = b.settings.Configuration()
		}
	}
	if mistakes, invalid := errors.AsType[config.Mistakes](err); invalid && !b.comparesOnlyRules() {
		first, _, _ := strings.Cut(mistakes.Error(), "\n")
		b.file = nil
		b.errors = append(b.errors, "--diff: the old configuration is empty or invalid, so all names are planned as new: "+first)
		return nil
	}
	return err
}

// comparesOnlyRules reports whether only an old configuration file is given. Both configurations are then simulated with the zones.
func (b *base) comparesOnlyRules() bool {
	return b.configPath != nil && b.manifests == nil && b.settings.Release == nil
}

// complete sets the objects and the external-dns flags of the base. The objects and flags of current must already be set.
func (b *base) complete(ctx context.Context, like dryrun.Like, current *dryrun.Settings) {
	b.settings.Cluster = current.Cluster
	b.settings.Manifests = current.Manifests
	if b.objects != nil {
		b.settings.UseManifests(b.objects)
	}
	if b.settings.UseFlagsOf(ctx, like) != nil { // the base may lack an external-dns that the change adds
		b.settings.Flags = current.Flags
	}
	if b.hasValidConfiguration() {
		b.file.Kubernetes.Enabled = true
	}
}

// isAbsent reports whether --diff names nothing to compare with.
func (b *base) isAbsent() bool { return b.manifests == nil && b.configPath == nil }

// hasValidConfiguration reports whether the configuration of the base is neither empty nor invalid.
func (b *base) hasValidConfiguration() bool { return b.file != nil }

// publish simulates the base. If only rules are compared, it returns the zones that result from the old rules.
// For any other comparison it returns no zones, and changes settings so that the dry run of f starts from what the base has published.
func (b *base) publish(ctx context.Context, f *config.File, settings *dryrun.Settings) (map[string]dryrun.Zones, error) {
	switch {
	case b.isAbsent():
		return nil, nil
	case b.comparesOnlyRules():
		zones, p, err := b.settings.ResultOf(ctx, b.file)
		b.plan = p
		return zones, err
	case !b.hasValidConfiguration():
		settings.EmptyZones = true
		return nil, nil
	}
	return nil, settings.ContinueAfter(ctx, &b.settings, b.file, f)
}

// markPreexisting marks the names in a plan whose problems the base has, too.
func (b *base) markPreexisting(ctx context.Context, p *preview.Plan, current *dryrun.Settings) (err error) {
	if b.plan == nil && p.Unpublished() > 0 {
		b.plan, err = current.PreviewOfBase(ctx)
	}
	if b.plan != nil {
		p.MarkPreexisting(b.plan)
	}
	return err
}

// changedProviders returns a warning for each provider that has other flags than in the base. It omits the flags, which can be secret.
func (b *base) changedProviders(current *release.Release) (warnings []string) {
	oldFlags := b.settings.Release.ProviderFlags()
	for name, flags := range current.ProviderFlags() {
		if old, existed := oldFlags[name]; existed && !slices.Equal(old, flags) {
			warnings = append(warnings, "the flags of container "+name+" change, and this plan cannot show the effect. "+
				"A provider's default, such as --cloudflare-proxied, applies to all its names")
		}
	}
	slices.Sort(warnings)
	return warnings
}

// hasMistake reports whether the old manifests have the same mistake. Unrendered manifests do not count, because they hide what changes.
func (b *base) hasMistake(mistake manifest.Problem) bool {
	if b.objects == nil {
		keepsManifests := b.configPath != nil && b.hasValidConfiguration() // only the configuration changes
		return keepsManifests && !mistake.Unrendered
	}
	// More counts the other objects with the mistake. A mistake that has become more frequent is new.
	isSame := func(old manifest.Problem) bool { return old.What == mistake.What && old.More >= mistake.More }
	return !mistake.Unrendered && slices.ContainsFunc(b.objects.Warnings, isSame)
}
