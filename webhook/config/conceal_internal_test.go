package config

import "testing"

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
