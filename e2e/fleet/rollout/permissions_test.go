package rollout

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/corednsconfig/dialect"
	"github.com/spokedns/spokedns/corednsconfig/rollout"
)

// inKubeSystem scopes the rules to the namespace of the cluster DNS.
func inKubeSystem(rules ...[]rbacv1.PolicyRule) dialect.Right {
	return dialect.Right{Namespace: "kube-system", Rules: slices.Concat(rules...)}
}

// account creates a service account with exactly these permissions, and returns its client configuration.
func account(t *testing.T, server *rest.Config, api kubernetes.Interface, name string, permissions []dialect.Right) *rest.Config {
	t.Helper()
	account := rbacv1.Subject{Kind: "ServiceAccount", Namespace: "default", Name: name}
	_, err := api.CoreV1().ServiceAccounts(account.Namespace).Create(t.Context(),
		&corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Name: name}}, metav1.CreateOptions{})
	if err != nil {
		t.Fatal(err)
	}

	for i, permission := range permissions {
		meta := metav1.ObjectMeta{Name: fmt.Sprintf("%s-%d", name, i), Namespace: permission.Namespace}
		if permission.Namespace == "" {
			err = grantInCluster(t.Context(), api, account, meta, permission.Rules)
		} else {
			err = grantInNamespace(t.Context(), api, account, meta, permission.Rules)
		}
		if err != nil && !apierrors.IsNotFound(err) { // a namespace this cluster does not have
			t.Fatal(err)
		}
	}

	token, err := api.CoreV1().ServiceAccounts(account.Namespace).CreateToken(t.Context(),
		name, &authenticationv1.TokenRequest{}, metav1.CreateOptions{})
	if err != nil {
		t.Fatal(err)
	}
	return &rest.Config{
		Host: server.Host, BearerToken: token.Status.Token,
		TLSClientConfig: rest.TLSClientConfig{CAData: server.CAData, CAFile: server.CAFile, ServerName: server.ServerName},
	}
}

func grantInCluster(
	ctx context.Context, api kubernetes.Interface, to rbacv1.Subject, meta metav1.ObjectMeta, rules []rbacv1.PolicyRule,
) error {
	role := &rbacv1.ClusterRole{ObjectMeta: meta, Rules: rules}
	if _, err := api.RbacV1().ClusterRoles().Create(ctx, role, metav1.CreateOptions{}); err != nil {
		return err
	}
	binding := &rbacv1.ClusterRoleBinding{
		ObjectMeta: meta,
		Subjects:   []rbacv1.Subject{to},
		RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: meta.Name},
	}
	_, err := api.RbacV1().ClusterRoleBindings().Create(ctx, binding, metav1.CreateOptions{})
	return err
}

func grantInNamespace(
	ctx context.Context, api kubernetes.Interface, to rbacv1.Subject, meta metav1.ObjectMeta, rules []rbacv1.PolicyRule,
) error {
	role := &rbacv1.Role{ObjectMeta: meta, Rules: rules}
	if _, err := api.RbacV1().Roles(meta.Namespace).Create(ctx, role, metav1.CreateOptions{}); err != nil {
		return err
	}
	binding := &rbacv1.RoleBinding{
		ObjectMeta: meta,
		Subjects:   []rbacv1.Subject{to},
		RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "Role", Name: meta.Name},
	}
	_, err := api.RbacV1().RoleBindings(meta.Namespace).Create(ctx, binding, metav1.CreateOptions{})
	return err
}

// minimalPermissions checks that read permissions allow Plan but not Apply. Apply and Remove work without the permissions for trial pods.
func (l *localCluster) minimalPermissions(t *testing.T) {
	e := l.engine(t, rollout.Options{})
	read := append(dialect.ReadRights(), inKubeSystem(rollout.ReadRules()))
	target := rollout.Cluster{Name: "land", Config: account(t, l.server.Config, l.api, "reads", read)}
	p, err := e.Plan(t.Context(), target, l.desired())
	if err != nil || !strings.Contains(p.Diff, "+"+baseDomain) {
		t.Errorf("plan: %v, diff\n%s", err, p.Diff)
	}
	if _, err := e.Apply(t.Context(), target, l.desired()); !apierrors.IsForbidden(err) || l.corefile(t) != l.original {
		t.Errorf("with read permissions: %v, and the Corefile is\n%s", err, l.corefile(t))
	}

	// The write permissions allow the engine to update the Secret with its state, but not to create it.
	state := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: rollout.SecretName}}
	if _, err := l.api.CoreV1().Secrets("kube-system").Create(t.Context(), state, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	const hasNodeLocal = false
	write := slices.Concat(read, dialect.WriteRights(dialect.Corefile, hasNodeLocal), []dialect.Right{inKubeSystem(rollout.WriteRules())})
	target.Config = account(t, l.server.Config, l.api, "writes", write)
	r, err := e.Apply(t.Context(), target, l.desired())
	if err != nil {
		t.Fatal(err)
	}
	checkConditions(t, r, healthyConditions())
	if r, err = e.Remove(t.Context(), target); err != nil || l.corefile(t) != l.original {
		t.Errorf("removal: %v, %s, left behind\n%s", err, show(r), l.corefile(t))
	}
}
