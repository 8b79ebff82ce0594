#!/bin/sh
# In a versioned bucket, MinIO hides a PUT behind a concurrent conditional PUT that did not see it.
# It needs minio and curl 7.75 or later, and uses one port of 127.0.0.1. See minio-versioned-write.md.
set -eu
address=127.0.0.1:54101
dir=$(mktemp -d)
MINIO_ROOT_USER=example MINIO_ROOT_PASSWORD=example-password MINIO_UPDATE=off MINIO_BROWSER=off HOME=$dir \
  minio server --address $address "$dir/data" >"$dir/log" 2>&1 &
server=$!
trap 'kill -9 $server; wait; rm -rf "$dir"' EXIT
trap exit INT TERM

s3() {
  path=$1
  shift
  curl --silent --fail --aws-sigv4 aws:amz:us-east-1:s3 --user example:example-password \
    --header 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "$@" "http://$address/$path"
}
put() { s3 "$@" --request PUT --output /dev/null --write-out '%{http_code}'; }

race() {
  put "$1/key" --data old >/dev/null
  etag=$(printf old | md5sum | cut -d ' ' -f 1)
  # The body of the conditional PUT arrives late, as on a slow connection.
  (sleep 4 && printf conditional) | put "$1/key" --header "If-Match: \"$etag\"" \
    --upload-file - --header 'Content-Length: 11' --header 'Transfer-Encoding:' >"$dir/status" &
  sleep 2
  plain=$(put "$1/key" --data plain)
  wait $! || true
  echo "$1: conditional PUT $(cat "$dir/status"), plain PUT $plain, GET returns $(s3 "$1/key")"
}

minio --version | head -n 1
put unversioned --retry 60 --retry-delay 1 --retry-all-errors >/dev/null
put versioned >/dev/null
put 'versioned?versioning=' --header 'Content-Type: text/xml' \
  --data '<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>' >/dev/null
race unversioned
race versioned
