#!/usr/bin/env bash
# Writes the DNS changes since the commit $BASE to plan.md, and fails if a name would not be published as requested.
# $SPOKEDNS is a checkout of spokedns with bin/webhook. Copy this file into your repository, and adapt render.
set -euo pipefail

# render FROM TO writes the release of a checkout to TO/release.yaml, and all manifests of one cluster to TO/manifests.
render() {
  mkdir -p "$2/manifests" && touch "$2/release.yaml"
  if [ -f "$1/my-values.yaml" ]; then
    helm template dns "$SPOKEDNS/charts/spokedns" --namespace dns --values "$1/my-values.yaml" >"$2/release.yaml"
  fi
  for app in "$1"/apps/*/; do
    name=$(basename "$app")
    if [ -f "$app/Chart.yaml" ]; then
      helm template "$name" "$app" --namespace "$name" --dependency-update >"$2/manifests/$name.yaml"
    elif [ -f "$app/kustomization.yaml" ]; then
      kubectl kustomize --enable-helm "$app" >"$2/manifests/$name.yaml"
    elif [ -d "$app" ]; then
      cp -R "$app" "$2/manifests/$name"
    fi
  done
}

echo '**DNS:** The manifests could not be rendered. The log of the job has the reason.' >plan.md
work=$(mktemp -d) && trap 'rm -rf "$work"' EXIT
helm dependency build --skip-refresh "$SPOKEDNS/charts/spokedns" >/dev/null
mkdir "$work/base" && git archive "$BASE" | tar -x -C "$work/base"
render . "$work/new"
: >plan.md
render "$work/base" "$work/old" & # its failure must not end this script, because the change may repair it
wait $! || printf '**Warning:** The old manifests could not be rendered, so unchanged names may be listed as new.\n\n' >plan.md

webhook=$(realpath "$SPOKEDNS/bin/webhook") status=0
(cd "$work/new" && "$webhook" plan --like=release.yaml --file=manifests --diff=../old/release.yaml --diff=../old/manifests \
  --strict --output=markdown) >>plan.md || status=$?
cat plan.md
[ $status -eq 0 ] || [ $status -eq 2 ]
