package main

import (
	"fmt"
	"os"
	"path/filepath"

	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/e2e/stack"
)

// withChartMemory returns a script that runs a webhook with the chart's memory limit, on which its garbage collection depends.
func (b *bench) withChartMemory(program string) (string, error) {
	limit, err := chartMaxMemory()
	if err != nil {
		return "", err
	}
	group, err := stack.NewMemoryGroup(b.stack.Dir, b.partName("limited"), program, limit)
	if err != nil {
		return "", fmt.Errorf("create a control group with a memory limit, which needs root: %w", err)
	}
	b.groups = append(b.groups, group)
	return group.Program, nil
}

// chartMaxMemory returns how much memory the chart allows the webhook's container, in bytes.
func chartMaxMemory() (int64, error) {
	content, err := os.ReadFile(filepath.Join(stack.Root(), "charts", "webhook", "values.yaml"))
	if err != nil {
		return 0, err
	}
	var values struct {
		Webhook struct {
			Resources struct {
				Limits struct{ Memory resource.Quantity }
			}
		}
	}
	if err := yaml.Unmarshal(content, &values); err != nil {
		return 0, err
	}
	return values.Webhook.Resources.Limits.Memory.Value(), nil
}
