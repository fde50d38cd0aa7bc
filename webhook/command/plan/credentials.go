package plan

import (
	"fmt"

	"github.com/spokedns/spokedns/webhook/dryrun"
)

const withoutCredentials = `To plan without reading the zones, add one of these flags:
    --empty-zones            all names that the release would publish
    --diff=old-release.yaml  what changes, compared with another release
To compare with the real zones, install with webhook.config.dryRun: true, and run spokedns plan without flags.`

// readsZonesOfRelease reports whether the plan needs what the pod of a release has: its credentials, providers and network.
func readsZonesOfRelease(settings *dryrun.Settings) bool {
	return settings.ConfiguredByRelease() && !settings.EmptyZones && settings.Earlier == nil
}

// explainSecret replaces an error about a file that only the pod of a release has, because the user's values do not contain its path.
func explainSecret(settings *dryrun.Settings, err error) error {
	if !readsZonesOfRelease(settings) {
		return err
	}
	name := settings.Release.SecretWithFileIn(err.Error())
	if name == "" {
		return err
	}
	return fmt.Errorf("the zones cannot be read from this computer, because only the release's pod has the Secret %s.\n%s",
		name, withoutCredentials)
}

// adviseOnZones says how to continue after a synchronization has failed. Some backends only need their credentials then.
func adviseOnZones(settings *dryrun.Settings, err error) error {
	if !readsZonesOfRelease(settings) || settings.Release.SecretWithFileIn(err.Error()) != "" {
		return explainSecret(settings, err)
	}
	return fmt.Errorf("%w\nThis computer may lack the credentials or the network of the release's pod.\n%s", err, withoutCredentials)
}
