package simulation

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
)

// anyHistory is a history of one cluster or of several.
type anyHistory[T any] interface {
	*T
	fmt.Stringer
	valid() bool
}

// shrink removes parts of a history for as long as fails returns true for the rest.
func shrink[T any, H anyHistory[T]](h H, fails func(H) bool) H {
	for progress := true; progress; {
		progress = false
		needed := 0 // how many parts at the start cannot be removed
		for {
			smaller := H(clone(h))
			skip := needed
			if !removePart(reflect.ValueOf(smaller).Elem(), "", &skip) {
				break
			}
			if smaller.valid() && fails(smaller) {
				h = smaller
				progress = true
			} else {
				needed++
			}
		}
	}
	return h
}

func clone[T any](v *T) *T {
	text, err := json.Marshal(v)
	copied := new(T)
	if err != nil || json.Unmarshal(text, copied) != nil {
		panic(fmt.Sprintf("%T is not plain data: %v", v, err))
	}
	return copied
}

// removePart skips as many parts of v as skip says, and removes the next one. It reports whether there was one. A part is an element of a
// list or map, or a field with a value. tag is the field's shrink tag: "never" keeps the field, and "whole" only removes all of it.
func removePart(v reflect.Value, tag string, skip *int) bool {
	if v.IsZero() || tag == "never" {
		return false
	}
	// chosen counts one part, and reports whether it is the one to remove.
	chosen := func() bool {
		*skip--
		return *skip < 0
	}

	switch {
	case v.Kind() == reflect.Struct:
		for i := range v.NumField() {
			field := v.NumField() - 1 - i // the steps first, because that saves the most time
			if removePart(v.Field(field), v.Type().Field(field).Tag.Get("shrink"), skip) {
				return true
			}
		}
	case v.Kind() == reflect.Slice:
		for i := range v.Len() {
			if chosen() {
				v.Set(reflect.AppendSlice(v.Slice(0, i), v.Slice(i+1, v.Len())))
				if v.Len() == 0 {
					v.SetZero() // an empty list can mean something other than nil
				}
				return true
			}
		}
		for i := range v.Len() {
			if v.Index(i).Kind() == reflect.Struct && removePart(v.Index(i), "", skip) {
				return true
			}
		}
	case v.Kind() == reflect.Map:
		for _, key := range sortedKeys(v) {
			if chosen() {
				v.SetMapIndex(key, reflect.Value{}) // deletes the key
				return true
			}
		}
	case chosen():
		v.SetZero()
		return true
	case v.Kind() == reflect.Pointer && tag != "whole" && v.Elem().Kind() == reflect.Struct:
		return removePart(v.Elem(), "", skip)
	}
	return false
}

func sortedKeys(v reflect.Value) []reflect.Value {
	return slices.SortedFunc(slices.Values(v.MapKeys()), func(a, b reflect.Value) int { return strings.Compare(a.String(), b.String()) })
}

// compact formats a value in the flow style of YAML, without its empty fields.
func compact(value any) string {
	v := reflect.Indirect(reflect.ValueOf(value))
	if text, ok := v.Interface().(fmt.Stringer); ok {
		return text.String()
	}
	var parts []string
	switch v.Kind() {
	case reflect.Struct:
		for field, value := range v.Fields() {
			isCollection := value.Kind() == reflect.Slice || value.Kind() == reflect.Map
			hasNoElements := isCollection && value.Len() == 0
			empty := value.IsZero() || hasNoElements
			if !empty || field.Name == "Server" { // 0 is the number of a server
				parts = append(parts, field.Name+": "+compact(value.Interface()))
			}
		}
	case reflect.Map:
		for _, key := range sortedKeys(v) {
			parts = append(parts, key.String()+": "+compact(v.MapIndex(key).Interface()))
		}
	case reflect.Slice:
		for i := range v.Len() {
			parts = append(parts, compact(v.Index(i).Interface()))
		}
		return "[" + strings.Join(parts, ", ") + "]"
	default:
		return fmt.Sprint(v.Interface())
	}
	return "{" + strings.Join(parts, ", ") + "}"
}
