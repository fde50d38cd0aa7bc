package controller

import "testing"

func TestWithPortAddsTheDefaultAndRejectsInvalidAddresses(t *testing.T) {
	for in, want := range map[string]string{
		"10.0.0.53":           "10.0.0.53:53",
		"10.0.0.53:5353":      "10.0.0.53:5353",
		"2001:db8::53":        "[2001:db8::53]:53",
		"[2001:db8::53]":      "[2001:db8::53]:53",
		"[2001:db8::53]:5353": "[2001:db8::53]:5353",
		"ns1.example.org:53":  "ns1.example.org:53",
		"ns1.example.org":     "ns1.example.org:53",
		"":                    "",
		"10.0.0.53:x":         "",
		"10.0.0.53:0":         "",
		"10.0.0.53:70000":     "",
		"http://x":            "",
	} {
		got, err := withPort(in, "53")
		gotErr, wantErr := err != nil, want == ""
		if got != want || gotErr != wantErr {
			t.Errorf("%q: %q, %v; want %q", in, got, err, want)
		}
	}
}
