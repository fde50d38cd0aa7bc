package release_test

// runOnLeader runs a runbook's command that uses $leader, after the command that sets this variable.
func (t *terminal) runOnLeader(runbook, pattern string) string {
	t.Helper()
	return t.run(t.documented(runbook, `\$ (leader=.*)`) + "\n" + t.documented(runbook, pattern))
}
