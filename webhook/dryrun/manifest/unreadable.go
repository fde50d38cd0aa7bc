package manifest

import (
	"path/filepath"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// MovedTo returns the objects as if they had been read from the path to instead of the path from: from/a.yaml becomes to/a.yaml.
// Both paths can also be single files, and to can be "-" for the standard input.
func (o *Objects) MovedTo(from, to string) *Objects {
	moved := *o
	moved.files = map[identity]string{}
	for id, file := range o.files {
		if to == "-" {
			moved.files[id] = stdin
		} else if below, err := filepath.Rel(from, file); err == nil {
			moved.files[id] = filepath.Join(to, below)
		}
	}
	return &moved
}

// keepUnreadable keeps the previous objects of files that have a problem, because an object that cannot be read must not count as
// deleted.
func (r *reader) keepUnreadable() {
	hasProblem := func(file string) bool {
		return file != "" && slices.ContainsFunc(r.problems, func(p Problem) bool { return p.File != "" && isWithin(file, p.File) })
	}
	var kept []*unstructured.Unstructured
	for _, u := range r.Previous.all {
		if hasProblem(r.Previous.files[identityOf(u)]) {
			kept = append(kept, u)
		}
	}
	if len(kept) == 0 {
		return
	}

	// The list is rebuilt: first the objects of the files without problems, then the kept ones.
	read := r.objects.all
	r.objects.all = nil
	r.objects.Count = 0
	for _, u := range read {
		pos := r.positions[identityOf(u)]
		delete(r.positions, identityOf(u))
		if !hasProblem(pos.file) {
			r.addObject(u, pos)
		}
	}
	for _, u := range kept {
		if _, isNowInOtherFile := r.positions[identityOf(u)]; !isNowInOtherFile {
			r.addObject(u.DeepCopy(), position{file: r.Previous.files[identityOf(u)]})
		}
	}
}

// isWithin reports whether a file is at a path or below it.
func isWithin(file, path string) bool {
	below, err := filepath.Rel(path, file)
	return err == nil && filepath.IsLocal(below)
}
