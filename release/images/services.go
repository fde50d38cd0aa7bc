package images

import (
	"regexp"

	"github.com/google/go-containerregistry/pkg/name"
)

// service is what users must know about a hosted registry. Its texts can refer to the groups of host.
//
// It is only advice. The registry itself decides what it accepts, so a change of its rules blocks no push.
type service struct {
	host   string // a regular expression
	push   string // what a push needs
	create string // the command that creates a repository, without the name, if a push does not
	pull   string // what nodes need
}

const needsPullSecret = "global.imagePullSecrets must name a Secret in the release's namespace"

func services() []service {
	return []service{{
		host: `\d+\.dkr[.-]ecr(?:-fips)?\.([a-z0-9-]+)\.(?:amazonaws\.com(?:\.cn)?|on\.aws)`,
		push: "ECR needs a repository for each image, and a login of the last 12 hours: " +
			"aws ecr get-login-password --region $1 | docker login --username AWS --password-stdin $0",
		create: "aws ecr create-repository --region $1 --repository-name",
		pull:   "The role of the nodes must be allowed to pull from ECR. Outside EKS, " + needsPullSecret + ".",
	}, {
		host: `([a-z0-9]+)(?:-[a-z0-9]+)?\.azurecr\.(?:io|cn|us)`,
		push: "ACR needs a role that may push, and a login of the last three hours: az acr login --name $1",
		pull: "AKS can pull after `az aks update --attach-acr $1`. Elsewhere, " + needsPullSecret + ".",
	}, {
		host: `[a-z0-9-]+-docker\.pkg\.dev`,
		push: "Artifact Registry needs the form $0/PROJECT/REPOSITORY with an existing repository, roles/artifactregistry.writer, " +
			"and a login: gcloud auth configure-docker $0",
		pull: "The service account of the nodes needs roles/artifactregistry.reader. Outside GKE, " + needsPullSecret + ".",
	}, {
		host: `ghcr\.io`,
		push: "GHCR needs the form ghcr.io/OWNER/spokedns, and a classic token with the scope write:packages: docker login ghcr.io",
		pull: "New packages at GHCR are private, so " + needsPullSecret + ".",
	}, {
		host: `docker\.io`,
		push: "Docker Hub needs the form docker.io/USER without a further path, and a token that may write: docker login",
		pull: "If the repositories at Docker Hub are private, " + needsPullSecret + ".",
	}, {
		host: `quay\.io`,
		push: "Quay needs the form quay.io/ORGANIZATION, and a login that may create repositories, or write to existing ones: " +
			"docker login quay.io",
		pull: "New repositories at Quay are private, so " + needsPullSecret + ".",
	}}
}

// serviceOf returns the service of a repository, with the parts of its host in the texts.
func serviceOf(repository name.Repository) service {
	other := service{
		host: `.*`,
		push: "The registry may need an existing project or repository, as in $0/PROJECT for Harbor, and a login: docker login $0",
		pull: "If the nodes need a login for the registry, " + needsPullSecret + ".",
	}
	host := hostOf(repository)
	for _, s := range append(services(), other) {
		if pattern := regexp.MustCompile("^" + s.host + "$"); pattern.MatchString(host) {
			expand := func(text string) string { return pattern.ReplaceAllString(host, text) }
			return service{host: host, push: expand(s.push), create: expand(s.create), pull: expand(s.pull)}
		}
	}
	return other
}
