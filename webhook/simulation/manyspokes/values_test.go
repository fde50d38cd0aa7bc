package manyspokes

import (
	"encoding/json"
	"os"
	"time"

	"github.com/goccy/go-yaml"
)

// values returns the section config of a spoke at a service, with the views by name.
type values func(service string) fields

func readValues(path string) (all fields) {
	mustSucceed(json.Unmarshal(must(yaml.YAMLToJSON(must(os.ReadFile("../../../charts/"+path)))), &all))
	return all
}

func readExample(name string) fields {
	return readValues("spokedns/examples/" + name + ".yaml")["webhook"].(fields)
}

// chartDefaults returns the sources and the interval of external-dns, which no example changes.
func chartDefaults() (sources any, interval time.Duration) {
	defaults := readValues("webhook/values.yaml")["externalDNS"].(fields)
	return defaults["sources"], must(time.ParseDuration(defaults["interval"].(string)))
}

// longExample is what the chart makes of the hub-and-spoke example of a cloud, except for the name of the top-level view.
func longExample(service string) fields {
	example, top := readExample("hub-and-spoke-"+service), fields{}
	for _, value := range []string{"zones", "backend", "customIP", "publish"} {
		top[value] = example[value]
	}
	config := example["config"].(fields)
	views := config["views"].(fields)
	views[public], views["internal"].(fields)["zones"] = top, example["zones"]
	return config
}

// withLongCaches is longExample with the settings that result in the fewest requests.
func withLongCaches(service string) fields {
	config := longExample(service)
	for _, view := range config["views"].(fields) {
		for kind, b := range view.(fields)["backend"].(fields) {
			settings := b.(fields)
			settings["cache"], settings["zoneCache"] = "19m", "24h"
			if kind == "route53" {
				settings["requestsPerSecond"] = 1
			}
		}
	}
	return config
}

// shortExample is what the chart makes of spoke.yaml.
func shortExample(service string) fields {
	view := shortView(service, public,
		fields{"match": fields{"ingressClasses": []string{"nginx-internal"}}, "action": "keep"},
		fields{"action": "rewrite", "target": "custom-ip", "keepAliases": true})
	target := fields{"static": []any{readExample("spoke")["customIP"]}}
	return fields{"views": fields{public: view}, "targets": fields{"custom-ip": target}}
}

// withSecondView is shortExample with a private zone for all names, so that the internal ones leave the public zone.
func withSecondView(service string) fields {
	config := shortExample(service)
	views := config["views"].(fields)
	views[public].(fields)["rules"].([]fields)[0] = fields{"match": fields{"ingressClasses": []string{"internal"}}, "action": "drop"}
	views["internal"] = shortView(service, private, fields{"action": "keep"})
	return config
}

// shortView returns a view with the zones of spoke.yaml. Its backend only has the settings that select one of the fake's two zones.
func shortView(service, kind string, rules ...fields) fields {
	example := readExample("spoke")
	azure := example["backend"].(fields)
	azure["azuredns"].(fields)["type"] = kind
	backends := map[string]fields{
		"aws":    {"route53": fields{"zoneType": kind}},
		"azure":  azure,
		"google": {"clouddns": fields{"projects": []string{googleProjects()[kind]}}},
		"gandi":  {"gandi": fields{"personalAccessToken": gandiToken}},
		"chain":  {"chain": fields{"provider": "cloudflare"}},
	}
	return fields{"zones": example["zones"], "backend": backends[service], "rules": rules}
}
