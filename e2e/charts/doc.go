// Package charts tests the Helm charts: helm renders them, the objects are decoded strictly, an API server accepts them, and the programs
// run with the rendered configuration and permissions.
package charts
