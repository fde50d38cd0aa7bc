package spelling

import "testing"

func TestAShortNameIsOnlyATypoOfTheOneThatItReplaces(t *testing.T) {
	for _, c := range []struct {
		name, other          string
		isTypo, whenReplaced bool
	}{
		{"pubilc", "public", true, true},
		{"rcd", "crd", false, true},
		{"prd", "dev", false, false},
		{"qa2", "qa1", false, false},
		{"careers", "grafana", false, false},
	} {
		if IsTypo(c.name, c.other) != c.isTypo || IsTypoOfReplaced(c.name, c.other) != c.whenReplaced {
			t.Errorf("%+v: got %t and %t", c, IsTypo(c.name, c.other), IsTypoOfReplaced(c.name, c.other))
		}
	}
}
