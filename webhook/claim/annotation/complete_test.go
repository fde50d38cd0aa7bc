package annotation_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/claim/annotation"
)

// The search finds most annotations in several ways, so that it still works after a refactoring.
func TestListsHaveEveryAnnotationThatTheCodeReads(t *testing.T) {
	listed := annotation.Names(slices.Concat(annotation.Overrides(), annotation.OfExternalDNS(), annotation.OfProviders(),
		annotation.OfControllers(), annotation.OfLoadBalancers(), annotation.OfOtherOperators()))
	read := annotationsIn(parseCode(t, "claim", "policy", "view", "status"))
	for _, name := range read {
		if !slices.Contains(listed, name) {
			t.Errorf("the code reads the annotation %s: add it to lists.go, and run make generate", name)
		}
	}
	notReadByName := []string{"access", "endpoints-type", "record-type"} // external-dns reads or names them
	for _, name := range listed {
		if !slices.Contains(read, name) && !slices.Contains(notReadByName, name) {
			t.Errorf("%s is listed, but the search finds no code that reads it", name)
		}
	}
}

// parseCode parses the code below folders of the webhook, without tests.
func parseCode(t *testing.T, folders ...string) (files []*ast.File) {
	t.Helper()
	for _, folder := range folders {
		err := filepath.WalkDir(filepath.Join("../..", folder), func(path string, _ fs.DirEntry, err error) error {
			if filepath.Base(path) == "zonesource" { // it reads DNSZones, which request no names
				return fs.SkipDir
			}
			if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
				return err
			}
			file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.ParseComments)
			files = append(files, file)
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return files
}

// search collects the names of annotations in code.
type search struct {
	constants map[string]string // by name, of all packages
	found     []string
}

func annotationsIn(files []*ast.File) []string {
	s := &search{constants: map[string]string{}}
	for _, file := range files {
		for _, declaration := range file.Decls {
			if general, ok := declaration.(*ast.GenDecl); ok {
				ast.Inspect(general, s.readConstant)
			}
		}
	}
	for _, file := range files {
		for _, declaration := range file.Decls {
			if general, ok := declaration.(*ast.GenDecl); ok && general.Tok == token.IMPORT {
				continue
			}
			ast.Inspect(declaration, s.findKeys)
			if f, ok := declaration.(*ast.FuncDecl); ok && strings.Contains(f.Doc.Text(), "annotation") {
				ast.Inspect(f, s.findComparisons)
			}
		}
	}
	slices.Sort(s.found)
	return slices.Compact(s.found)
}

func (s *search) readConstant(node ast.Node) bool {
	if spec, ok := node.(*ast.ValueSpec); ok && len(spec.Values) == len(spec.Names) {
		for i, name := range spec.Names {
			s.constants[name.Name] = s.text(spec.Values[i])
		}
	}
	return true
}

// text returns the value of a string literal or constant, or "".
func (s *search) text(e ast.Expr) string {
	if literal, ok := e.(*ast.BasicLit); ok {
		text, _ := strconv.Unquote(literal.Value) // a number has no text
		return text
	}
	return s.constants[lastName(e)]
}

// lastName returns c for the expressions c and a.b.c, and otherwise "".
func lastName(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.SelectorExpr:
		return e.Sel.Name
	}
	return ""
}

func (s *search) add(name string) {
	name = regexp.MustCompile(`^external-dns\.(alpha\.)?kubernetes\.io/`).ReplaceAllString(name, "")
	if name != "" && name != "webhook-…" { // each override is listed by its own name
		s.found = append(s.found, name)
	}
}

// findKeys finds strings that look like keys, lookups in a map of annotations, and the arguments of functions that make such a lookup.
func (s *search) findKeys(node ast.Node) bool {
	switch node := node.(type) {
	case *ast.BasicLit:
		looksLikeKey := regexp.MustCompile(`^(webhook-[a-z-]+|set-identifier|[a-z.-]+\.[a-z]+/[a-z.-]+)$`)
		if text := s.text(node); looksLikeKey.MatchString(text) {
			s.add(text)
		}
	case *ast.IndexExpr:
		if strings.EqualFold(lastName(node.X), "annotations") {
			key := node.Index
			if prefixed, ok := key.(*ast.BinaryExpr); ok {
				key = prefixed.Y
			}
			s.add(s.text(key))
		}
	case *ast.CallExpr:
		if name := lastName(node.Fun); (name == "annotation" || name == "hostnames") && len(node.Args) > 0 {
			s.add(s.text(node.Args[len(node.Args)-1]))
		}
	}
	return true
}

// findComparisons finds the strings with which a function compares an annotation's name, or the provider at its beginning.
func (s *search) findComparisons(node ast.Node) bool {
	compare := func(variable, value ast.Expr) {
		switch text := s.text(value); {
		case lastName(variable) == "name":
			s.add(text)
		case lastName(variable) == "provider" && text != "":
			s.add(text + "-…")
		}
	}
	switch node := node.(type) {
	case *ast.BinaryExpr:
		if node.Op == token.EQL {
			compare(node.X, node.Y)
		}
	case *ast.SwitchStmt:
		for _, clause := range node.Body.List {
			for _, value := range clause.(*ast.CaseClause).List {
				compare(node.Tag, value)
			}
		}
	}
	return true
}
