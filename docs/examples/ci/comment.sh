#!/usr/bin/env bash
# comment.sh github|gitlab publishes plan.md as a comment. It replaces the comment that it has written before, and no other one.
# With several clusters, give each its own $COMMENT_NAME.
set -euo pipefail

api() { curl --fail --silent --show-error --header "$token" --header 'Content-Type: application/json' "$@"; }
case $1 in
github)
  token="Authorization: Bearer $GH_TOKEN" method=PATCH author=${COMMENT_AUTHOR:-github-actions[bot]}
  all=$GITHUB_API_URL/repos/$GITHUB_REPOSITORY/issues/$PULL_REQUEST/comments one=$GITHUB_API_URL/repos/$GITHUB_REPOSITORY/issues/comments
  ;;
gitlab)
  token="PRIVATE-TOKEN: $GITLAB_TOKEN" method=PUT
  all=$CI_API_V4_URL/projects/$CI_PROJECT_ID/merge_requests/$CI_MERGE_REQUEST_IID/notes
  one=$all author=$(api "$CI_API_V4_URL/user" | jq -r .username)
  ;;
esac

marker="<!-- spokedns plan: ${COMMENT_NAME:-dns} -->" id='' page=0
while [ -z "$id" ]; do
  page=$((page + 1))
  comments=$(api "$all?per_page=100&page=$page")
  [ "$(jq length <<<"$comments")" -gt 0 ] || break
  id=$(jq --arg marker "$marker" --arg author "$author" \
    'first(.[] | select((.user.login // .author.username) == $author and (.body | startswith($marker))) | .id)' <<<"$comments")
done

if [ -n "$id" ]; then url=$one/$id; else url=$all method=POST; fi
jq --raw-input --slurp --arg marker "$marker" '{body: ($marker + "\n\n" + .)}' plan.md |
  api --request $method --data-binary @- "$url" >/dev/null
