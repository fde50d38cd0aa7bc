# Only the required values.
image: {repository: registry.example.org/spokedns/corednsconfig}
