package central

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"go.etcd.io/etcd/api/v3/authpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// Apply gives etcd exactly the users and roles that the landscape needs, and returns a description of each change. auth
// must have the permissions of root, or authentication must be off.
//
// passwords has the password of each user. A user without one authenticates with a certificate whose common name is the
// user's name. If passwords is nil, existing users keep their way of authentication. Users and roles of clusters that
// are no longer in the landscape are deleted. Users and roles with other names, such as those of joined clusters, are not changed.
// A zone that a joined cluster can write is refused.
func Apply(ctx context.Context, auth clientv3.Auth, l Landscape, passwords map[string]string) ([]string, error) {
	if err := l.Validate(); err != nil {
		return nil, fmt.Errorf("central: %w", err)
	}
	a := applier{Auth: auth, ctx: ctx}
	if err := a.applyLandscape(l, passwords); err != nil {
		return a.changed, fmt.Errorf("central: permissions in etcd: %w", err)
	}
	return a.changed, nil
}

// Enable turns on etcd's authentication, and reports whether it was off. The root user gets this password; without one,
// a new root authenticates with a certificate. From then on, only users have access, so call Apply first.
func Enable(ctx context.Context, auth clientv3.Auth, rootPassword string) (bool, error) {
	const root = "root"
	status, err := auth.AuthStatus(ctx)
	if err != nil || status.Enabled {
		return false, err
	}
	a := applier{Auth: auth, ctx: ctx}
	if err := a.createRole(root); err != nil {
		return false, err
	}
	if err := a.applyUser(root, rootPassword, rootPassword != ""); err != nil {
		return false, err
	}
	if _, err = auth.AuthEnable(ctx); err != nil {
		return false, fmt.Errorf("turn authentication on: %w", err)
	}
	return true, nil
}

// applier makes the changes of one call of Apply, and records them.
type applier struct {
	clientv3.Auth
	ctx     context.Context
	changed []string
	// known has the existing users and roles, as "user NAME". An attempt to add one would make etcd hash a password, and write to its log.
	known map[string]bool
}

func (a *applier) record(format string, args ...any) {
	a.changed = append(a.changed, fmt.Sprintf(format, args...))
}

func (a *applier) applyLandscape(l Landscape, passwords map[string]string) error {
	roles := l.Roles()
	if err := a.prune(l, roles); err != nil {
		return err
	}
	existing, err := a.RoleList(a.ctx)
	if err != nil {
		return fmt.Errorf("list roles: %w", err)
	}
	if err := l.checkJoinedRoles(existing.Roles); err != nil {
		return err
	}

	users, err := a.UserList(a.ctx)
	if err != nil {
		return fmt.Errorf("list users: %w", err)
	}
	a.known = map[string]bool{}
	for _, name := range users.Users {
		a.known["user "+name] = true
	}
	for _, name := range existing.Roles {
		a.known["role "+name] = true
	}

	setPasswords := passwords != nil
	for _, role := range roles {
		if err := a.applyRole(role); err != nil {
			return err
		}
		if err := a.applyUser(role.Name, passwords[role.Name], setPasswords); err != nil {
			return err
		}
	}
	return nil
}

// prune deletes the users and roles of clusters that are no longer in the landscape. It runs first, so that permissions
// are revoked even if a later step fails.
func (a *applier) prune(l Landscape, roles []Role) error {
	isNeeded := map[string]bool{}
	for _, r := range roles {
		isNeeded[r.Name] = true
	}
	return a.deleteUsersAndRoles(func(name string) bool { return strings.HasPrefix(name, l.clusterRolePrefix()) && !isNeeded[name] })
}

func (a *applier) deleteUsersAndRoles(obsolete func(name string) bool) error {
	users, err := a.UserList(a.ctx)
	if err != nil {
		return fmt.Errorf("list users: %w", err)
	}
	for _, name := range users.Users {
		if obsolete(name) {
			if _, err := a.UserDelete(a.ctx, name); err != nil {
				return fmt.Errorf("delete user %s: %w", name, err)
			}
			a.record("deleted user %s", name)
		}
	}

	existing, err := a.RoleList(a.ctx)
	if err != nil {
		return fmt.Errorf("list roles: %w", err)
	}
	for _, name := range existing.Roles {
		if obsolete(name) {
			if _, err := a.RoleDelete(a.ctx, name); err != nil {
				return fmt.Errorf("delete role %s: %w", name, err)
			}
			a.record("deleted role %s", name)
		}
	}
	return nil
}

// applyRole creates the role, and gives it exactly these permissions.
func (a *applier) applyRole(r Role) error {
	if err := a.createRole(r.Name); err != nil {
		return err
	}
	existing, err := a.RoleGet(a.ctx, r.Name)
	if err != nil {
		return fmt.Errorf("read role %s: %w", r.Name, err)
	}

	for _, p := range existing.Perm {
		if slices.ContainsFunc(r.Grants, func(g Grant) bool { return g.matches(p) }) {
			continue
		}
		if _, err := a.RoleRevokePermission(a.ctx, r.Name, string(p.Key), string(p.RangeEnd)); err != nil {
			return fmt.Errorf("revoke %s from role %s: %w", p.Key, r.Name, err)
		}
		a.record("revoked %s from role %s", p.Key, r.Name)
	}

	for _, g := range r.Grants {
		if slices.ContainsFunc(existing.Perm, g.matches) {
			continue
		}
		if _, err := a.RoleGrantPermission(a.ctx, r.Name, g.Prefix, g.end(), g.permission()); err != nil {
			return fmt.Errorf("grant %s to role %s: %w", g.Prefix, r.Name, err)
		}
		a.record("granted %s to role %s", g.Prefix, r.Name)
	}
	return nil
}

// createRole creates the role unless it exists.
func (a *applier) createRole(name string) error {
	_, err := a.create("role "+name, rpctypes.ErrRoleAlreadyExist, func() error {
		_, err := a.RoleAdd(a.ctx, name)
		return err
	})
	return err
}

// applyUser creates the user, and gives it only the role with its own name. The password of an existing user is changed only
// if setPassword is true.
func (a *applier) applyUser(name, password string, setPassword bool) error {
	added, err := a.create("user "+name, rpctypes.ErrUserAlreadyExist, func() error { return a.addUser(name, password) })
	if err != nil {
		return err
	}
	if !added && setPassword {
		if err := a.applyPassword(name, password); err != nil {
			return err
		}
	}

	existing, err := a.UserGet(a.ctx, name)
	if err != nil {
		return fmt.Errorf("read user %s: %w", name, err)
	}
	for _, role := range existing.Roles {
		if role != name {
			if _, err := a.UserRevokeRole(a.ctx, name, role); err != nil {
				return fmt.Errorf("revoke role %s from user %s: %w", role, name, err)
			}
			a.record("revoked role %s from user %s", role, name)
		}
	}
	if !slices.Contains(existing.Roles, name) {
		if _, err := a.UserGrantRole(a.ctx, name, name); err != nil {
			return fmt.Errorf("grant role %s to its user: %w", name, err)
		}
		a.record("granted role %s to its user", name)
	}
	return nil
}

func (a *applier) addUser(name, password string) error {
	_, err := a.UserAddWithOptions(a.ctx, name, password, &clientv3.UserAddOptions{NoPassword: password == ""})
	return err
}

// applyPassword sets the password of an existing user; if it is empty, the user authenticates with a certificate. etcd
// defines this choice when a user is created, and ignores a password that is set later. So the user is replaced to
// change it.
func (a *applier) applyPassword(name, password string) error {
	_, err := a.Authenticate(a.ctx, name, password)
	if isError(err, rpctypes.ErrAuthNotEnabled) {
		return a.replaceUser(name, password) // the old password cannot be checked, so no change is reported
	}
	usesCertificate := err != nil && strings.Contains(err.Error(), "no password user") // the client does not define this error
	hasOtherPassword := isError(err, rpctypes.ErrAuthFailed)
	if err != nil && !usesCertificate && !hasOtherPassword {
		return fmt.Errorf("try the password of user %s: %w", name, err)
	}

	wantsCertificate := password == ""
	if usesCertificate != wantsCertificate {
		return a.switchMethod(name, password)
	}
	if hasOtherPassword {
		return a.changePassword(name, password)
	}
	return nil
}

func (a *applier) changePassword(name, password string) error {
	if _, err := a.UserChangePassword(a.ctx, name, password); err != nil {
		return fmt.Errorf("change the password of user %s: %w", name, err)
	}
	a.record("changed the password of user %s", name)
	return nil
}

// switchMethod changes a user from a certificate to a password, or the other way around.
func (a *applier) switchMethod(name, password string) error {
	if err := a.replaceUser(name, password); err != nil {
		return err
	}
	method := "a certificate"
	if password != "" {
		method = "a password"
	}
	a.record("replaced user %s, which now authenticates with %s", name, method)
	return nil
}

// replaceUser deletes a user, and creates it again with the same role.
func (a *applier) replaceUser(name, password string) error {
	if _, err := a.UserDelete(a.ctx, name); err != nil {
		return fmt.Errorf("delete user %s to replace it: %w", name, err)
	}
	if err := a.addUser(name, password); err != nil {
		return fmt.Errorf("add user %s again: %w", name, err)
	}
	if _, err := a.UserGrantRole(a.ctx, name, name); err != nil {
		return fmt.Errorf("grant role %s to its user: %w", name, err)
	}
	return nil
}

// create calls add, and reports whether it created the object. alreadyExists is the error of add if the object exists.
func (a *applier) create(object string, alreadyExists error, add func() error) (bool, error) {
	if a.known[object] {
		return false, nil
	}
	err := add()
	if isError(err, alreadyExists) {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("add %s: %w", object, err)
	}
	a.record("added %s", object)
	return true, nil
}

// isError reports whether err is an error that etcd defines, also if the client has not translated it.
func isError(err, known error) bool {
	return err != nil && (errors.Is(err, known) || rpctypes.ErrorDesc(err) == rpctypes.ErrorDesc(known))
}

func (g Grant) end() string { return clientv3.GetPrefixRangeEnd(g.Prefix) }

func (g Grant) permission() clientv3.PermissionType {
	if g.Write {
		return clientv3.PermissionType(clientv3.PermReadWrite)
	}
	return clientv3.PermissionType(clientv3.PermRead)
}

// matches reports whether an existing permission equals the grant.
func (g Grant) matches(p *authpb.Permission) bool {
	return string(p.Key) == g.Prefix && string(p.RangeEnd) == g.end() && clientv3.PermissionType(p.PermType) == g.permission()
}
