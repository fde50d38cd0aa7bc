package install

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"
)

// rejection is the error for an object that the API server rejects before anything is written.
type rejection struct {
	object string
	err    error
}

func (r *rejection) Error() string {
	return fmt.Sprintf("nothing was written, because of %s: %v", r.object, r.err)
}
func (r *rejection) Unwrap() error { return r.err }

// postRenderer is called by Helm with the rendered manifest before it is written.
type postRenderer func(rendered *bytes.Buffer) (*bytes.Buffer, error)

// Run implements Helm's PostRenderer.
func (t postRenderer) Run(rendered *bytes.Buffer) (*bytes.Buffer, error) { return t(rendered) }

// validateObjects returns a postRenderer that sends every object to the API server as a dry run, so that no release is
// written in part. If we may not grant optional permissions of external-dns, they are omitted.
//
// The upgrade that starts a drain ignores rejections. Helm must record that attempt even if it fails, because it starts the timeout
// after which the release is uninstalled.
func (r *helmRelease) validateObjects(ctx context.Context, drains bool) postRenderer {
	return func(rendered *bytes.Buffer) (*bytes.Buffer, error) {
		resources, err := parseManifest(rendered.String(), r.wish.Namespace)
		if err != nil {
			return nil, err
		}
		var out bytes.Buffer
		for _, specified := range resources {
			u, err := r.versionToWrite(ctx, specified)
			if err != nil && !drains {
				return nil, &rejection{u.GetKind() + " " + u.GetName(), err}
			}
			text, err := yaml.Marshal(u.Object)
			if err != nil {
				return nil, err
			}
			fmt.Fprintf(&out, "---\n%s", text)
		}
		return &out, nil
	}
}

// versionToWrite returns the object, and the error of its dry run. A forbidden role is tried again with fewer optional permissions, and
// returned in that form.
func (r *helmRelease) versionToWrite(ctx context.Context, u *unstructured.Unstructured) (*unstructured.Unstructured, error) {
	err := r.dryRunError(ctx, u)
	for _, optional := range []string{"pods", "events"} { // the account in a cluster that has joined an earlier release lacks these
		if reduced := withoutOptional(u, optional); apierrors.IsForbidden(err) && len(rulesOf(reduced)) < len(rulesOf(u)) {
			u, err = reduced, r.dryRunError(ctx, reduced)
		}
	}
	return u, err
}

// dryRun returns the object as it would be if Helm wrote it now.
func (r *helmRelease) dryRun(ctx context.Context, u *unstructured.Unstructured) (*unstructured.Unstructured, error) {
	client, err := r.resource(u)
	if err != nil {
		return nil, err
	}
	options := metav1.ApplyOptions{FieldManager: manager, Force: true, DryRun: []string{metav1.DryRunAll}}
	return client.Apply(ctx, u.GetName(), r.withHelmMetadata(u), options)
}

// dryRunError returns the error with which the API server rejects an object.
func (r *helmRelease) dryRunError(ctx context.Context, u *unstructured.Unstructured) error {
	_, err := r.dryRun(ctx, u)

	// A dry run does not create roles, so their bindings can fail. The role has a dry run of its own.
	isBinding := u.GetKind() == "RoleBinding" || u.GetKind() == "ClusterRoleBinding"
	isAboutRole := apierrors.IsNotFound(err) || isEscalation(err)
	if isBinding && isAboutRole {
		return nil
	}
	if apierrors.IsBadRequest(err) { // some admission webhooks do not support dry runs
		return nil
	}
	return err
}

// isEscalation reports whether the API server rejected permissions that we do not have ourselves.
func isEscalation(err error) bool {
	return apierrors.IsForbidden(err) && strings.Contains(err.Error(), "attempting to grant RBAC permissions not currently held")
}

func rulesOf(role *unstructured.Unstructured) []any {
	rules, _ := role.Object["rules"].([]any)
	return rules
}

// withoutOptional returns a role without its rules for only one resource, unless they are for a source: the webhook works without Events,
// and without reading its pod. Any other object is returned as it is.
func withoutOptional(u *unstructured.Unstructured, resource string) *unstructured.Unstructured {
	if rulesOf(u) == nil {
		return u
	}
	reduced := u.DeepCopy()
	reduced.Object["rules"] = slices.DeleteFunc(rulesOf(reduced), func(rule any) bool {
		fields, _ := rule.(map[string]any)
		resources, _, _ := unstructured.NestedStringSlice(fields, "resources")
		verbs, _, _ := unstructured.NestedStringSlice(fields, "verbs")
		isForSource := func(verb string) bool { return verb == "list" || verb == "watch" || verb == "*" }
		return slices.Equal(resources, []string{resource}) && !slices.ContainsFunc(verbs, isForSource)
	})
	return reduced
}

// canGrantMore reports whether a role was written without optional permissions that can be granted now.
func (r *helmRelease) canGrantMore(ctx context.Context, written *unstructured.Unstructured) bool {
	if wasReduced := len(rulesOf(written)) < r.ruleCounts[nameOf(written)]; !wasReduced {
		return false
	}
	specified, err := r.opts.Chart.Render(ctx, r.wish)
	return err == nil && slices.ContainsFunc(specified, func(u *unstructured.Unstructured) bool {
		if nameOf(u) != nameOf(written) {
			return false
		}
		possible, err := r.versionToWrite(ctx, u)
		return err == nil && len(rulesOf(possible)) > len(rulesOf(written))
	})
}

func nameOf(u *unstructured.Unstructured) string {
	return u.GetKind() + "/" + u.GetNamespace() + "/" + u.GetName()
}
