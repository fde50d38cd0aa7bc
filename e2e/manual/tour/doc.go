// Package tour has the test that follows the manual's pages in a real cluster, and compares each command's output with the page.
package tour
