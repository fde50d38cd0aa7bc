# Only the required values.
landscape:
  zones: [openmcp.cluster]
setup: {image: {repository: registry.example.org/spokedns/corednsconfig}}
