package images

import (
	"bytes"
	"crypto/sha256"
	"debug/buildinfo"
	"encoding/base64"
	"encoding/hex"
	"encoding/pem"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	cdx "github.com/CycloneDX/cyclonedx-go"
	"golang.org/x/crypto/x509roots/fallback/bundle"

	"github.com/spokedns/spokedns/release/checkout"
)

// rootCertificates returns Mozilla's root certificates as PEM. As in Linux distributions, this includes roots that are trusted only for old
// certificates, because PEM cannot express that constraint.
func rootCertificates() []byte {
	var out bytes.Buffer
	for root := range bundle.Roots() {
		_ = pem.Encode(&out, &pem.Block{Type: "CERTIFICATE", Bytes: root.Certificate}) // writing to a buffer cannot fail
	}
	return out.Bytes()
}

const authoritiesModule = "golang.org/x/crypto/x509roots/fallback"

// authoritiesVersion reads the module's version from go.mod, because test binaries have no module information.
func authoritiesVersion() (string, error) {
	file := filepath.Join(checkout.Root(), "release", "go.mod")
	text, err := os.ReadFile(file)
	if err != nil {
		return "", err
	}
	for line := range strings.Lines(string(text)) {
		if words := strings.Fields(line); len(words) > 1 && words[0] == authoritiesModule {
			return words[1], nil
		}
	}
	return "", fmt.Errorf("%s does not require %s", file, authoritiesModule)
}

// imageSBOM is the bill of materials of an image. content is that of the executable.
func imageSBOM(executable string, content []byte, program string, source Source) ([]byte, error) {
	bom, err := newBOM(source, executable)
	if err != nil {
		return nil, err
	}
	sum := sha256.Sum256(content)
	image := bom.Metadata.Component
	image.Name += "-" + program
	image.BOMRef = image.Name
	image.PackageURL += "#" + program
	image.Hashes = &[]cdx.Hash{{Algorithm: cdx.HashAlgoSHA256, Value: hex.EncodeToString(sum[:])}}
	return encoded(bom)
}

// Materials returns the bill of materials for all programs of a release.
func Materials(source Source, executables ...string) ([]byte, error) {
	bom, err := newBOM(source, executables...)
	if err != nil {
		return nil, err
	}
	return encoded(bom)
}

// newBOM lists the modules in the programs' build information, Go itself, and the certificate authorities.
func newBOM(source Source, executables ...string) (*cdx.BOM, error) {
	var list []cdx.Component
	var module string
	for _, executable := range executables {
		info, err := buildinfo.ReadFile(executable)
		if err != nil {
			return nil, err
		}
		module = info.Main.Path
		list = append(list, library("stdlib", strings.TrimPrefix(info.GoVersion, "go"), ""))
		for _, m := range info.Deps {
			if m.Replace != nil {
				m = m.Replace
			}
			list = append(list, library(m.Path, m.Version, m.Sum))
		}
	}

	pinned, err := authoritiesVersion()
	if err != nil {
		return nil, err
	}
	list = append(list, library(authoritiesModule, pinned, ""))
	slices.SortStableFunc(list, func(a, b cdx.Component) int { return strings.Compare(a.BOMRef, b.BOMRef) })
	list = slices.CompactFunc(list, func(a, b cdx.Component) bool { return a.BOMRef == b.BOMRef })

	bom := cdx.NewBOM()
	bom.Metadata = &cdx.Metadata{
		Timestamp: source.created(),
		Component: &cdx.Component{
			BOMRef: "spokedns", Type: cdx.ComponentTypeApplication, Name: "spokedns", Version: source.Version,
			PackageURL: "pkg:golang/" + module + "@" + source.Version,
			Licenses:   &cdx.Licenses{{License: &cdx.License{ID: "Apache-2.0"}}},
		},
	}
	bom.Components = &list
	return bom, nil
}

// encoded is CycloneDX 1.6 as JSON.
func encoded(bom *cdx.BOM) ([]byte, error) {
	var out bytes.Buffer
	err := cdx.NewBOMEncoder(&out, cdx.BOMFileFormatJSON).SetPretty(true).Encode(bom)
	return out.Bytes(), err
}

// library is a component; sum is a line of go.sum, "h1:" and a SHA-256 in base64.
func library(path, version, sum string) cdx.Component {
	url := "pkg:golang/" + path + "@" + version
	c := cdx.Component{BOMRef: url, Type: cdx.ComponentTypeLibrary, Name: path, Version: version, PackageURL: url}
	if raw, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(sum, "h1:")); err == nil && len(raw) == sha256.Size {
		c.Hashes = &[]cdx.Hash{{Algorithm: cdx.HashAlgoSHA256, Value: hex.EncodeToString(raw)}}
	}
	return c
}
