package look_test

import (
	"math"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/internal/look"
)

func TestMessagesKeepTheirIdentifiers(t *testing.T) {
	for message, want := range map[string]string{
		"":                            "",
		"held: run `spokedns <b>` `":  "Held: run <code>spokedns &lt;b&gt;</code> `",
		"shop.exmaple.org is missing": "shop.exmaple.org is missing",
		"views[0] is wrong":           "views[0] is wrong",
		"external-dns pauses":         "external-dns pauses",
		"dryRun is set":               "dryRun is set",
	} {
		if got := string(look.Message(message)); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// TestContrast checks the contrasts that WCAG 2 requires: 4.5:1 for text, and 3:1 for graphics with a meaning.
func TestContrast(t *testing.T) {
	sheet, err := os.ReadFile("style.css")
	if err != nil {
		t.Fatal(err)
	}
	light, dark, found := strings.Cut(string(sheet), "@media (prefers-color-scheme:dark)")
	if !found {
		t.Fatal("no dark colours")
	}
	dark, _, _ = strings.Cut(dark, "}}")

	for name, css := range map[string]string{"light": light, "dark": dark} {
		colours := map[string]float64{}
		for _, m := range regexp.MustCompile(`--(\w+):#([0-9a-f]{3,6})`).FindAllStringSubmatch(css, -1) {
			variable, hex := m[1], m[2]
			colours[variable] = luminance(t, hex)
		}
		contrast := func(a, b string, want float64) {
			t.Helper()
			x, okX := colours[a]
			y, okY := colours[b]
			got := (max(x, y) + .05) / (min(x, y) + .05) // the contrast ratio of WCAG 2
			if !okX || !okY || got < want {
				t.Errorf("%s: %s on %s has a contrast of %.2f, want %.1f", name, a, b, got, want)
			}
		}

		for _, text := range []string{"ink", "soft", "good", "other", "bad"} {
			contrast(text, "card", 4.5)
			contrast(text, "bg", 4.5)
		}
		for _, band := range []string{"t0", "t1", "t2", "t3"} {
			contrast("on", band, 4.5)
			contrast(band, "card", 3)
		}
		for _, bar := range []string{"fgood", "fother", "fbad"} {
			contrast(bar, "card", 2) // less is enough, because height and text show the same as the color
		}
	}
}

// luminance returns the relative luminance of a color, as defined by WCAG 2.
func luminance(t *testing.T, hex string) float64 {
	t.Helper()
	if len(hex) == 3 { // #abc means #aabbcc
		hex = string([]byte{hex[0], hex[0], hex[1], hex[1], hex[2], hex[2]})
	}
	rgb, err := strconv.ParseUint(hex, 16, 24)
	if err != nil {
		t.Fatal(err)
	}
	linear := func(shift int) float64 {
		c := float64(rgb>>shift&0xff) / 255
		if c <= 0.04045 {
			return c / 12.92
		}
		return math.Pow((c+0.055)/1.055, 2.4)
	}
	red, green, blue := linear(16), linear(8), linear(0)
	return 0.2126*red + 0.7152*green + 0.0722*blue
}
