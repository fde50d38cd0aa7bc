package install

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
)

// Digest returns a hash of a specification; see [Chart.Digest].
func (e *Engine) Digest(w Wish) string { return e.opts.Chart.Digest(w) }

// wantedDigest returns the digest for [Decide], which is empty if there should be no release.
func (e *Engine) wantedDigest(w Wish) string {
	if !w.wantsRelease() {
		return ""
	}
	return e.Digest(w)
}

// Rights returns all permissions for the release, including those for its removal; see [Rights].
func (e *Engine) Rights(ctx context.Context, w Wish) ([]Right, error) {
	resources, err := e.opts.Chart.Render(ctx, w)
	if err != nil {
		return nil, err
	}
	toInstall, err := Rights(w, resources)
	if err != nil {
		return nil, err
	}
	chart, err := e.opts.Chart.load()
	if err != nil {
		return toInstall, err
	}
	if keepsRecords(chart, w.Values) { // such a release is uninstalled without a drain
		return toInstall, nil
	}

	// The drain is an upgrade with other values, so its objects can need other permissions.
	draining := w
	draining.Values = withDrain(w.Values)
	resources, err = e.opts.Chart.Render(ctx, draining)
	if err != nil {
		return nil, err
	}
	toDrain, err := Rights(w, resources)
	return Join(toInstall, toDrain), err
}

// Digest returns a hash of a specification and the chart. It does not depend on the order of the values. Secrets are
// included by name, because changes of their content are always copied.
func (c *Chart) Digest(w Wish) string {
	parts := []any{c.digest, w.Namespace, w.Release, w.Values, w.Secrets}
	if w.Subdomain != "" { // the digests of other releases stay the same
		parts = append(parts, w.Subdomain)
	}
	text, _ := json.Marshal(parts) // values were read from JSON
	return shortDigest(text)
}

func shortDigest(text []byte) string {
	sum := sha256.Sum256(text)
	const digestBytes = 8
	return hex.EncodeToString(sum[:digestBytes])
}
