// Package uses tests the short values files in charts/spokedns/examples: it installs each with pods, and queries its names with dig.
package uses
