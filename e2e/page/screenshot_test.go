package page_test

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"flag"
	"fmt"
	"hash/crc32"
	"image"
	"image/color"
	"image/draw"
	"image/png"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/ipcontroller/page"
	"github.com/spokedns/spokedns/ipcontroller/page/pagetest"
	names "github.com/spokedns/spokedns/webhook/page/pagetest"
)

// keyword names the PNG text chunk that contains the page's fingerprint.
const keyword = "spokedns-page"

var screenshots = flag.Bool("screenshots", false, "draw the pictures of the documentation anew: make screenshots")

func TestTheDocumentationShowsTodaysPage(t *testing.T) {
	b := startBrowser(t)
	site := names.Site(sampleTime())
	for file, draw := range map[string]func(*bytes.Buffer) error{
		"ipcontroller.png": func(b *bytes.Buffer) error { return page.Render(b, pagetest.Site(sampleTime())) },
		"names.png":        func(b *bytes.Buffer) error { return site.All().Render(b) },
		"name.png":         func(b *bytes.Buffer) error { return site.One(names.Host).Render(b) },
	} {
		t.Run(file, func(t *testing.T) { checkPicture(t, b, filepath.Join(stack.Root(), "docs", "images", file), draw) })
	}
}

// checkPicture checks that a screenshot contains the fingerprint of the page's current HTML. It does not compare pixels, because they
// depend on the version of Chromium and on the fonts.
func checkPicture(t *testing.T, b browser, path string, draw func(*bytes.Buffer) error) {
	var html bytes.Buffer
	if err := draw(&html); err != nil {
		t.Fatal(err)
	}
	hash := sha256.Sum256(html.Bytes())
	want := hex.EncodeToString(hash[:])

	current := b.open(t, show(t, draw), screen{width: 1200}).picture()
	if *screenshots {
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, encode(t, current, want), 0o644); err != nil {
			t.Fatal(err)
		}
	}

	kept, err := os.ReadFile(path)
	if err != nil {
		t.Fatalf("%v: run `make screenshots`", err)
	}
	got, err := fingerprint(kept)
	if err != nil || got != want {
		t.Errorf("%s is outdated (%q, %v), want %q: run `make screenshots`", path, got, err, want)
	}

	stored, err := png.Decode(bytes.NewReader(kept))
	if err != nil {
		t.Fatal(err)
	}
	colours, dark := coloursOf(stored)
	sameWidth := stored.Bounds().Dx() == current.Bounds().Dx()
	showsLightPage := colours >= minColours && !dark
	if !sameWidth || !showsLightPage {
		t.Errorf("%s: %s, %d colours, dark %t; the page is %s", path, stored.Bounds(), colours, dark, current.Bounds())
	}
	const maxSize = 200 << 10
	if len(kept) > maxSize {
		t.Errorf("%s has %d bytes, want at most %d", path, len(kept), maxSize)
	}
}

// encode returns a small PNG with the 256 most frequent colours and the fingerprint.
func encode(t *testing.T, shot image.Image, hash string) []byte {
	t.Helper()
	count := map[color.Color]int{}
	bounds := shot.Bounds()
	for y := bounds.Min.Y; y < bounds.Max.Y; y++ {
		for x := bounds.Min.X; x < bounds.Max.X; x++ {
			count[color.NRGBAModel.Convert(shot.At(x, y))]++
		}
	}

	mostFrequentFirst := func(a, b color.Color) int {
		return cmp.Or(count[b]-count[a], cmp.Compare(fmt.Sprint(a), fmt.Sprint(b))) // ties have a fixed order
	}
	palette := color.Palette(slices.SortedFunc(maps.Keys(count), mostFrequentFirst))
	paletted := image.NewPaletted(bounds, palette[:min(len(palette), 256)])
	draw.Draw(paletted, bounds, shot, bounds.Min, draw.Src)

	var b bytes.Buffer
	encoder := &png.Encoder{CompressionLevel: png.BestCompression}
	if err := encoder.Encode(&b, paletted); err != nil {
		t.Fatal(err)
	}
	return slices.Insert(b.Bytes(), afterHeader, chunk("tEXt", keyword+"\x00"+hash)...)
}

// The layout of a PNG file, in bytes: a signature, followed by chunks with a length, a kind, data and a checksum.
const (
	signatureSize  = 8
	lengthSize     = 4
	kindSize       = 4
	checksumSize   = 4
	dataOffset     = lengthSize + kindSize
	chunkOverhead  = dataOffset + checksumSize
	headerDataSize = 13 // of the first chunk, IHDR
	afterHeader    = signatureSize + chunkOverhead + headerDataSize
)

// chunk encodes a PNG chunk.
func chunk(kind, data string) []byte {
	out := binary.BigEndian.AppendUint32(nil, uint32(len(data)))
	out = append(out, kind+data...)
	return binary.BigEndian.AppendUint32(out, crc32.ChecksumIEEE(out[lengthSize:]))
}

// fingerprint reads what encode has written.
func fingerprint(file []byte) (string, error) {
	if len(file) < afterHeader {
		return "", errors.New("no PNG")
	}
	rest := file[signatureSize:]
	for len(rest) >= chunkOverhead {
		n := int(binary.BigEndian.Uint32(rest))
		if n > len(rest)-chunkOverhead {
			break
		}
		kind := string(rest[lengthSize:dataOffset])
		data := rest[dataOffset : dataOffset+n]
		if kind == "tEXt" {
			if key, hash, _ := bytes.Cut(data, []byte{0}); string(key) == keyword {
				return string(hash), nil
			}
		}
		rest = rest[chunkOverhead+n:]
	}
	return "", errors.New("no fingerprint")
}
