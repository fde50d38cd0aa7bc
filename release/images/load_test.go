package images_test

import (
	"io"
	"log"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/registry"
	"github.com/google/go-containerregistry/pkg/v1/tarball"

	"github.com/spokedns/spokedns/release/images"
)

func TestTheArchiveForNodesHasTheTagsOfAPush(t *testing.T) {
	server := httptest.NewServer(registry.New(registry.Logger(log.New(io.Discard, "", 0))))
	defer server.Close()
	root := tinyCheckout(t)
	o := images.Options{
		Root: root, Dir: root, Programs: []string{"tiny"}, Architectures: []string{"amd64"}, Source: tinySource(t, root),
		Registry: server.Listener.Addr().String() + "/dns",
	}
	built, err := images.Build(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(root, "nodes.tar")
	own, err := o.WriteForNodes(file, built)
	if err != nil {
		t.Fatal(err)
	}
	for _, tag := range []string{own, o.Source.Release} {
		ref, err := name.NewTag(o.Registry + "/tiny:" + tag)
		if err == nil {
			_, err = tarball.ImageFromPath(file, &ref)
		}
		if err != nil {
			t.Error(err)
		}
	}

	for _, want := range []string{"pushed ", "the registry already has "} {
		var out strings.Builder
		tag, err := open(t, o.Registry).PushBuild(t.Context(), built, o.Source.Version, nil, &out)
		if err != nil || tag != own || !strings.HasPrefix(out.String(), want) {
			t.Errorf("got tag %s and %q, want %s and %q: %v", tag, &out, own, want, err)
		}
	}
}
