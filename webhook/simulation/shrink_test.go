package simulation

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
)

// anyHistory is a history of any kind.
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
			remover := partRemover{toSkip: needed}
			if !remover.removeFrom(reflect.ValueOf(smaller).Elem(), noShrinkTag) {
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

// partRemover walks through the parts of a value, skips some, and removes the next one. A part is an element of a list or map, or a field
// with a value. The remove methods report whether they have removed a part.
type partRemover struct{ toSkip int }

// The values of the struct tag shrink.
const (
	noShrinkTag = ""
	shrinkNever = "never" // the field is kept
	shrinkWhole = "whole" // the field is only removed as a whole
)

// countPart counts one part, and reports whether it is the one to remove.
func (p *partRemover) countPart() (isChosen bool) {
	p.toSkip--
	return p.toSkip < 0
}

func (p *partRemover) removeFrom(v reflect.Value, tag string) bool {
	if v.IsZero() || tag == shrinkNever {
		return false
	}
	switch v.Kind() {
	case reflect.Struct:
		return p.removeFromStruct(v)
	case reflect.Slice:
		return p.removeFromSlice(v)
	case reflect.Map:
		return p.removeFromMap(v)
	}

	if isChosen := p.countPart(); isChosen {
		v.SetZero()
		return true
	}
	pointsToStruct := v.Kind() == reflect.Pointer && v.Elem().Kind() == reflect.Struct
	if pointsToStruct && tag != shrinkWhole {
		return p.removeFrom(v.Elem(), noShrinkTag)
	}
	return false
}

// removeFromStruct begins with the last field. In a history, that is the steps, whose removal saves the most time.
func (p *partRemover) removeFromStruct(v reflect.Value) bool {
	for i := v.NumField() - 1; i >= 0; i-- {
		if p.removeFrom(v.Field(i), v.Type().Field(i).Tag.Get("shrink")) {
			return true
		}
	}
	return false
}

// removeFromSlice counts whole elements first, and then the parts inside them.
func (p *partRemover) removeFromSlice(v reflect.Value) bool {
	for i := range v.Len() {
		if isChosen := p.countPart(); isChosen {
			v.Set(reflect.AppendSlice(v.Slice(0, i), v.Slice(i+1, v.Len())))
			if v.Len() == 0 {
				v.SetZero() // an empty list can mean something other than nil
			}
			return true
		}
	}
	for i := range v.Len() {
		if v.Index(i).Kind() == reflect.Struct && p.removeFrom(v.Index(i), noShrinkTag) {
			return true
		}
	}
	return false
}

func (p *partRemover) removeFromMap(v reflect.Value) bool {
	for _, key := range sortedKeys(v) {
		if isChosen := p.countPart(); isChosen {
			v.SetMapIndex(key, reflect.Value{}) // deletes the key
			return true
		}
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
