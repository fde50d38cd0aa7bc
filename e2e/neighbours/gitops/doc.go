// Package gitops tests that Flux and Argo CD can install, change and remove each use. The cluster, its pods and Helm are real. The two
// tools are not: the tests drive Helm's SDK as Flux configures it, and order hooks and health checks as Argo CD does.
package gitops
