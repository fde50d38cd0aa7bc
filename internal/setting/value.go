package setting

import (
	"encoding"
	"errors"
	"fmt"
	"math"
	"reflect"
	"strconv"
	"strings"
	"time"
)

// Automatic is the value of a duration that the program chooses by itself. It is valid for settings with the tag automatic, such as the
// Cache of a backend. The webhook uses it if users omit such a setting. Defaults does not, because zero has a meaning of its own there.
const Automatic time.Duration = math.MinInt64

// SetAutomatic sets the settings with the tag automatic to Automatic, except those for whose address isGiven is true. settings is a pointer
// to a struct. SetAutomatic ignores pointers to other values.
func SetAutomatic(settings any, isGiven func(field any) bool) {
	v := reflect.ValueOf(settings).Elem()
	if v.Kind() != reflect.Struct {
		return
	}
	for structField, field := range v.Fields() {
		if _, hasTag := structField.Tag.Lookup("automatic"); hasTag && !isGiven(field.Addr().Interface()) {
			field.SetInt(int64(Automatic))
		}
	}
}

// Defaults sets all settings with zero values to the value of their default tag. settings is a pointer to a struct. Defaults ignores
// pointers to other values.
func Defaults(settings any) { setDefaults(reflect.ValueOf(settings).Elem()) }

// WithDefaults returns a copy of settings in which Defaults was applied.
func WithDefaults[S any](settings S) S {
	Defaults(&settings)
	return settings
}

func setDefaults(v reflect.Value) {
	if v.Kind() != reflect.Struct || IsText(v.Type()) {
		return
	}
	for structField, field := range v.Fields() {
		text := structField.Tag.Get("default")
		switch {
		case !structField.IsExported():
			continue
		case text == "":
			setDefaults(field)
		case field.IsZero():
			if err := SetText(field, text); err != nil {
				panic(fmt.Sprintf("default of %s.%s: %v", v.Type(), structField.Name, err)) // only if a tag is wrong
			}
		}
	}
}

// SetText parses s and stores the value in dst. Its error describes what would be valid. The elements of a slice are separated by commas,
// as in a flag.
func SetText(dst reflect.Value, s string) error {
	if IsText(dst.Type()) {
		return dst.Addr().Interface().(encoding.TextUnmarshaler).UnmarshalText([]byte(s))
	}
	if dst.Type() == reflect.TypeFor[time.Duration]() {
		v, err := time.ParseDuration(s)
		dst.SetInt(int64(v))
		return errorUnless(err == nil, "must be a duration with its unit, like 30s or 5m")
	}
	switch dst.Kind() {
	case reflect.String:
		dst.SetString(s) // also accepts 10 and true, which can be names
	case reflect.Bool:
		v := strings.ToLower(s)
		dst.SetBool(v == "true")
		return errorUnless(v == "true" || v == "false", "must be true or false")
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		v, err := strconv.ParseInt(s, 10, dst.Type().Bits())
		dst.SetInt(v)
		return errorUnless(err == nil, "must be a whole number")
	case reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		v, err := strconv.ParseUint(s, 10, dst.Type().Bits())
		dst.SetUint(v)
		return errorUnless(err == nil, "must be a whole number, 0 or more")
	case reflect.Float32, reflect.Float64:
		v, err := strconv.ParseFloat(s, 64)
		dst.SetFloat(v)
		return errorUnless(err == nil && !math.IsNaN(v) && !math.IsInf(v, 0), "must be a number, like 0.5")
	case reflect.Slice:
		for part := range strings.SplitSeq(s, ",") {
			v := reflect.New(dst.Type().Elem()).Elem()
			if err := SetText(v, part); err != nil {
				return err
			}
			dst.Set(reflect.Append(dst, v))
		}
	default:
		return errors.New("a value of type " + dst.Type().String() + " cannot be written as text")
	}
	return nil
}

// errorUnless returns an error with the message, unless ok is true.
func errorUnless(ok bool, message string) error {
	if ok {
		return nil
	}
	return errors.New(message)
}

// IsText reports whether a type implements encoding.TextUnmarshaler. Its values are set by one text, even if it is a struct or slice.
func IsText(t reflect.Type) bool {
	return reflect.PointerTo(t).Implements(reflect.TypeFor[encoding.TextUnmarshaler]())
}
