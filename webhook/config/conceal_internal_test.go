package config

import "testing"

// A misspelled key is only recognized if its value cannot be a secret. A key that resembles password may have one, and so may a key
// that resembles keytabFile: its value could be the content of the file. The result for these is "".
func TestOnlyMisspellingsOfHarmlessSettingsAreShown(t *testing.T) {
	known := []string{"credentialsFile", "keytabFile", "username", "password", "timeout", "servers"}
	for key, want := range map[string]string{
		"credentialsFile": "credentialsFile",
		"timout":          "timeout",
		"usernme":         "username",
		"credentials":     "",
		"credentialsJSON": "",
		"keytabData":      "",
		"keytab":          "",
		"userpass":        "",
		"pasword":         "",
	} {
		if got := harmlessSetting(key, known); got != want {
			t.Errorf("%s is recognized as %q, want %q", key, got, want)
		}
	}
}
