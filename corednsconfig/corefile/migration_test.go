package corefile_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/coredns/corefile-migration/migration"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
)

const migrateDeprecations = false

// TestOurBlockSurvivesMigration checks that our blocks are still recognized, and can be removed, after
// corefile-migration has rewritten the Corefile and removed all comments. kubeadm upgrade and Cluster API use it. The
// test migrates from every version to the next one and to the last one.
func TestOurBlockSurvivesMigration(t *testing.T) {
	versions := migration.ValidVersions()
	if len(versions) < 40 {
		t.Fatalf("corefile-migration knows %d releases, want at least 40", len(versions))
	}

	src := corpus(t)["kubeadm-1.17"]
	want := []corefile.Forward{forward("openmcp.test", "10.0.0.1", "10.0.0.2"), forward("b.example", "10.0.0.3")}
	pairs := 0
	for i, old := range versions {
		site := corefile.Site{Port: 53, Prometheus: ":9153", Version: version(t, old)}
		edited := mustEdit(t, src, want, site)
		for _, next := range firstAndLast(versions[i+1:]) {
			pairs++
			migrated := mustMigrate(t, old, next, edited)
			if strings.Contains(migrated, "#") {
				t.Fatalf("%s to %s: the migration has kept the comments, so this tests nothing", old, next)
			}

			// Our two blocks are recognized without their marks, so they are not added again beside the default block.
			site.Version = version(t, next)
			adopted := mustEdit(t, []byte(migrated), want, site)
			ours, all := blockAddresses(t, adopted)
			if !slices.Equal(ours, []string{"dns://b.example.:53", "dns://openmcp.test.:53"}) || len(all) != 3 {
				t.Fatalf("%s to %s: our blocks are %v among %v\n%s", old, next, ours, all, adopted)
			}
			faults := corefile.Faults(corefile.Check(adopted, corefile.Process{}, corefile.Rules{Want: want, Site: site}))
			for _, fault := range faults {
				if fault.Ours {
					t.Fatalf("%s to %s: %v\n%s", old, next, fault, adopted)
				}
			}

			// After their removal, the file has as many braces as one that was migrated without them.
			bare := mustEdit(t, []byte(migrated), nil, site)
			wantBraces := strings.Count(mustMigrate(t, old, next, src), "{")
			if strings.Contains(string(bare), "openmcp") || strings.Count(string(bare), "{") != wantBraces {
				t.Fatalf("%s to %s: the migrated file without our blocks is:\n%s", old, next, bare)
			}
		}
	}
	t.Logf("%d pairs of releases", pairs)
}

func firstAndLast(versions []string) []string {
	if len(versions) < 2 {
		return versions
	}
	return []string{versions[0], versions[len(versions)-1]}
}

// blockAddresses returns the first address of each of our blocks, and of all blocks.
func blockAddresses(t *testing.T, src []byte) (ours, all []string) {
	t.Helper()
	for _, b := range parse(t, string(src), corefile.Process{}).Blocks() {
		all = append(all, b.Keys[0].String())
		if b.Ours {
			ours = append(ours, b.Keys[0].String())
		}
	}
	return ours, all
}

// TestMigrationKnowsOurBlocks checks that corefile-migration knows all options of our blocks, because kubeadm upgrade
// fails otherwise.
func TestMigrationKnowsOurBlocks(t *testing.T) {
	versions := migration.ValidVersions()
	latest := versions[len(versions)-1]
	src := corpus(t)["kubeadm-1.17"]
	for _, old := range versions {
		for _, site := range []corefile.Site{
			{Port: 53}, {Port: 53, Prometheus: ":9153"}, {Port: 5353, Bind: []string{"10.0.0.10", "fd00::10"}, Prometheus: ":9253"},
		} {
			site.Version = version(t, old)
			edited := mustEdit(t, src, []corefile.Forward{forward("openmcp.test", "10.0.0.1", "fd00::1")}, site)
			file, err := corefile.Parse(edited, corefile.Process{})
			if err != nil {
				t.Fatal(err)
			}
			for _, b := range file.Blocks() {
				if !b.Ours {
					continue
				}
				block := string(edited[b.Start:b.End])
				notices, err := migration.Unsupported(old, latest, block)
				// If our block has bind, the cluster's own block has it, too.
				notices = slices.DeleteFunc(notices, func(n migration.Notice) bool { return n.Plugin == "bind" })
				if err != nil || len(notices) > 0 {
					t.Errorf("%s to %s: %+v, %v\n%s", old, latest, notices, err, block)
				}
			}
		}
	}
}

func mustMigrate(t *testing.T, old, next string, src []byte) string {
	t.Helper()
	migrated, err := migration.Migrate(old, next, string(src), migrateDeprecations)
	if err != nil {
		t.Fatal(fmt.Errorf("%s to %s: %w", old, next, err))
	}
	return migrated
}

// TestMigratedFileIsNotWritten checks that a migrated file with correct blocks is not changed.
func TestMigratedFileIsNotWritten(t *testing.T) {
	want := []corefile.Forward{forward("openmcp.test", "10.0.0.1")}
	site := newest(t)
	site.Version = version(t, "1.12.1")
	edited := mustEdit(t, corpus(t)["kubeadm-1.34"], want, site)
	migrated, err := migration.Migrate("1.12.1", "1.14.3", string(edited), migrateDeprecations)
	if err != nil {
		t.Fatal(err)
	}
	site.Version = version(t, "1.14.3")
	if got := string(mustEdit(t, []byte(migrated), want, site)); got != migrated {
		t.Errorf("a correct block was written again:\n%s", got)
	}
}
