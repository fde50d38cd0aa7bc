package server

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/internal/startup"
	"github.com/spokedns/spokedns/webhook/claim/watch"
	"github.com/spokedns/spokedns/webhook/config"
)

// changeEach calls changed after each change of a single setting below v, and then undoes the change. Lists get one item.
func changeEach(v reflect.Value, path string, changed func(path string)) {
	original := reflect.New(v.Type()).Elem()
	original.Set(v)
	defer v.Set(original)
	switch v.Kind() {
	case reflect.Struct:
		for _, field := range config.Fields(v.Type()) {
			changeEach(v.FieldByIndex(field.Index), strings.TrimPrefix(path+"."+field.Name, "."), changed)
		}
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		changeEach(v.Index(0), path+"[]", changed)
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		changed(path)
	case reflect.Map:
		v.Set(reflect.MakeMap(v.Type()))
		v.SetMapIndex(reflect.Zero(v.Type().Key()), reflect.Zero(v.Type().Elem()))
		changed(path)
	case reflect.String:
		v.SetString("contour-httpproxy") // a source whose kind is not watched by default
		changed(path)
	case reflect.Bool:
		v.SetBool(!v.Bool())
		changed(path)
	default:
		if v.CanInt() {
			v.SetInt(v.Int() + 1)
			changed(path)
		}
	}
}

// The chart only replaces the pod for the settings of package startup.
func TestEverySettingThatIsReadOnceIsListed(t *testing.T) {
	newFile := func() *config.File {
		f := &config.File{Options: config.Defaults()}
		f.Kubernetes.Kinds, f.Kubernetes.OptionalKinds = []string{"ingress"}, []string{"route"}
		return f
	}
	started, f := newFile(), newFile()
	found := map[string]bool{}
	changeEach(reflect.ValueOf(f).Elem(), "", func(path string) {
		unapplied := unappliedSettings(started, f, new(watch.Watcher))
		affectsWatcher := !reflect.DeepEqual(watcherConfig(started), watcherConfig(f))
		if affectsWatcher && len(unapplied) == 0 {
			t.Errorf("%s changes the watcher, but the webhook does not ask for a restart", path)
		}
		isAbove := func(p startup.Place) bool {
			return path == p.Path || strings.HasPrefix(path, p.Path+".") || strings.HasPrefix(path, p.Path+"[]")
		}
		changesZones := f.FindsZones() != started.FindsZones()
		if (len(unapplied) > 0 || changesZones) && !slices.ContainsFunc(startup.All(), isAbove) {
			t.Errorf("%s needs a restart, but is not in package startup", path)
		}
		for _, setting := range unapplied {
			found[setting.String()] = true
		}
	})
	if want := int(startup.EvenWithoutAddress) + 1; len(found) != want {
		t.Errorf("the changes need a restart for %v, want %d settings", found, want)
	}
}
