package rollout

import (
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

// inSystem are rules in the namespace of cluster DNS.
func inSystem(rules ...[]rbacv1.PolicyRule) dialect.Right {
	return dialect.Right{Namespace: "kube-system", Rules: slices.Concat(rules...)}
}

// account is the configuration of a service account that has these rights and no others.
func account(t *testing.T, server *rest.Config, api kubernetes.Interface, name string, rights []dialect.Right) *rest.Config {
	t.Helper()
	account := rbacv1.Subject{Kind: "ServiceAccount", Namespace: "default", Name: name}
	_, err := api.CoreV1().ServiceAccounts(account.Namespace).Create(t.Context(),
		&corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Name: name}}, metav1.CreateOptions{})
	if err != nil {
		t.Fatal(err)
	}
	for i, right := range rights {
		meta := metav1.ObjectMeta{Name: fmt.Sprintf("%s-%d", name, i), Namespace: right.Namespace}
		if right.Namespace == "" {
			_, err = api.RbacV1().ClusterRoles().Create(t.Context(),
				&rbacv1.ClusterRole{ObjectMeta: meta, Rules: right.Rules}, metav1.CreateOptions{})
			if err == nil {
				_, err = api.RbacV1().ClusterRoleBindings().Create(t.Context(), &rbacv1.ClusterRoleBinding{
					ObjectMeta: meta, Subjects: []rbacv1.Subject{account},
					RoleRef: rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: meta.Name},
				}, metav1.CreateOptions{})
			}
		} else {
			_, err = api.RbacV1().Roles(right.Namespace).Create(t.Context(),
				&rbacv1.Role{ObjectMeta: meta, Rules: right.Rules}, metav1.CreateOptions{})
			if err == nil {
				_, err = api.RbacV1().RoleBindings(right.Namespace).Create(t.Context(), &rbacv1.RoleBinding{
					ObjectMeta: meta, Subjects: []rbacv1.Subject{account},
					RoleRef: rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "Role", Name: meta.Name},
				}, metav1.CreateOptions{})
			}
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

// narrowRights: with the rights to read everything is planned and nothing written; without those for trial pods a change is
// written, followed and taken back.
func (l *land) narrowRights(t *testing.T) {
	e, read := l.engine(t, rollout.Options{}), append(dialect.ReadRights(), inSystem(rollout.ReadRules()))
	at := rollout.Cluster{Name: "land", Config: account(t, l.server.Config, l.api, "reads", read)}
	p, err := e.Plan(t.Context(), at, l.wish())
	if err != nil || !strings.Contains(p.Diff, "+"+baseDomain) {
		t.Errorf("plan: %v, diff\n%s", err, p.Diff)
	}
	if _, err := e.Apply(t.Context(), at, l.wish()); !apierrors.IsForbidden(err) || l.corefile(t) != l.original {
		t.Errorf("with the rights to read: %v, and the Corefile is\n%s", err, l.corefile(t))
	}

	memory := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: rollout.SecretName}}
	if _, err := l.api.CoreV1().Secrets("kube-system").Create(t.Context(), memory, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	write := slices.Concat(read, dialect.WriteRights(dialect.Corefile, false), []dialect.Right{inSystem(rollout.WriteRules())})
	at.Config = account(t, l.server.Config, l.api, "writes", write)
	r, err := e.Apply(t.Context(), at, l.wish())
	if err != nil {
		t.Fatal(err)
	}
	want(t, r, good())
	if r, err = e.Remove(t.Context(), at); err != nil || l.corefile(t) != l.original {
		t.Errorf("removal: %v, %s, left behind\n%s", err, show(r), l.corefile(t))
	}
}
