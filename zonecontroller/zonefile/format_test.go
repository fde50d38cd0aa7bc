package zonefile_test

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/internal/textfile"
	"github.com/spokedns/spokedns/zonecontroller/zonefile"
)

const smallZone = "$TTL 1h\n@ SOA ns1.example.net. root 7 2h 15m 2w 5m\n NS ns1.example.net.\n"

// packedZones returns smallZone as a gzip, ZIP and tar file.
func packedZones(t *testing.T) (gzipFile, zipFile, tarFile string) {
	t.Helper()
	var gzipped, zipped, tarred bytes.Buffer
	gzipWriter := gzip.NewWriter(&gzipped)
	zipWriter := zip.NewWriter(&zipped)
	tarWriter := tar.NewWriter(&tarred)
	member, err := zipWriter.Create("db")
	if err := errors.Join(err, tarWriter.WriteHeader(&tar.Header{Name: "db", Size: int64(len(smallZone))})); err != nil {
		t.Fatal(err)
	}
	_, err = io.WriteString(io.MultiWriter(gzipWriter, member, tarWriter), smallZone)
	if err := errors.Join(err, gzipWriter.Close(), zipWriter.Close(), tarWriter.Close()); err != nil {
		t.Fatal(err)
	}
	return gzipped.String(), zipped.String(), tarred.String()
}

// wideZone returns smallZone with several bytes per character. For example, the format "%c\x00" results in UTF-16LE.
func wideZone(format string) (text string) {
	for _, c := range smallZone {
		text += fmt.Sprintf(format, c)
	}
	return text
}

// If a file is not a zone in text form, the error names its format, and quotes none of its content. Each file is read both directly and
// with $INCLUDE. BIND's own formats are tested in e2e/zones/zonefile.
func TestOtherFileFormatsAreRecognized(t *testing.T) {
	gzipped, zipped, tarred := packedZones(t)
	for _, c := range []struct{ text, want string }{
		{gzipped, "compressed with gzip"},
		{zipped, "a ZIP archive"},
		{tarred, "a tar archive"},
		{"BZh91AY&SY\x01\x02", "compressed with bzip2"},
		{"\xfd7zXZ\x00\x00\x04", "compressed with xz"},
		{"\x28\xb5\x2f\xfd\x04\x58", "compressed with zstd"},
		{"SQLite format 3\x00\x10\x00", "an SQLite database"},
		{"\x7fELF\x02\x01\x01\x00\x00", "binary data"},
		{strings.Repeat("\x00", 5000), "binary data"},
		{wideZone("%c\x00"), "text in UTF-32, or in UTF-16 without a byte-order mark"},
		{wideZone("\x00%c"), "text in UTF-32, or in UTF-16 without a byte-order mark"},
		{"\xff\xfe\x00\x00" + wideZone("%c\x00\x00\x00"), "text in UTF-32, or in UTF-16 without a byte-order mark"},
		{"<!DOCTYPE html>\n<title>Sign in</title>\n", "HTML or XML"},
		{"// zones\nzone \"example.org\" IN {\n\ttype primary;\n};\n", "a configuration file of BIND"},
		{`key "k" { algorithm hmac-sha256; secret "c2VjcmV0"; };`, "a configuration file of BIND"},
	} {
		text := textfile.Decode([]byte(c.text))
		for prefix, source := range map[string]zonefile.Source{
			"db is ":             {Name: "db", Text: string(text), Zone: "example.org"},
			"db:4: included is ": {Name: "db", Text: smallZone + "$INCLUDE included\n", Zone: "example.org"},
		} {
			source.Include = func(string) ([]byte, error) { return text, nil }
			_, err := zonefile.Read(source)
			want := prefix + c.want + ", not a zone file in text form: "
			if err == nil || !strings.HasPrefix(err.Error(), want) || strings.ContainsAny(err.Error(), `"\`) {
				t.Errorf("%.20q: %v, want %s…", c.text, err, want)
			}
		}
	}

	_, err := zonefile.Read(zonefile.Source{Name: "db", Zone: "example.org", Text: smallZone + "; H\xf6ste\nwww A x\n"})
	if err == nil || !strings.HasPrefix(err.Error(), "db:5: ") {
		t.Errorf("a mistake in a zone file in Latin-1: %v, want its line", err)
	}
}

func TestWarningAboutJoinedStrings(t *testing.T) {
	long := strings.Repeat("a", 254) // a full string has 255 bytes; only a split before that gets a warning
	for record, warns := range map[string]bool{
		`web._http._tcp TXT "path=/" "u=guest"`:    true,
		`www TXT two words`:                        true,
		`www TXT "a" ""`:                           true,
		`www TXT "` + long + `" "b"`:               true,
		`www TXT "` + long + `a" "b"`:              false,
		`www TXT "` + long + `\200" "b"`:           false,
		`www TXT "path=/ u=guest"`:                 false,
		`@ TXT "v=spf1 mx " "-all"`:                false,
		`_dmarc TXT "v=DMARC1; " "p=none"`:         false,
		`mail._domainkey TXT "k=rsa; " "p=MIIBIj"`: false,
	} {
		read, err := zonefile.Read(zonefile.Source{Name: "db", Zone: "example.org", Text: smallZone + record + "\n"})
		name, _, _ := strings.Cut(record, " ")
		isExpected := len(read.Warnings) == 0
		if warns {
			want := "db:4: " + name + ".example.org TXT: the strings of a record are joined"
			isExpected = len(read.Warnings) > 0 && strings.HasPrefix(read.Warnings[0], want)
		}
		if err != nil || !isExpected {
			t.Errorf("%.40s: %v, %q; want a warning: %t", record, err, read.Warnings, warns)
		}
	}
}
