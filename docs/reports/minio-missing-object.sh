#!/bin/sh
# Without a read quorum, MinIO responds that an acknowledged object does not exist, instead of that it is unavailable.
# It needs minio, curl 7.75 or later, and Linux with user namespaces.
#
# No data is lost. The probable cause is that getObjectFileInfo turns a missing quorum into errFileNotFound, which contradicts
# the documented read-after-write consistency. See https://github.com/minio/minio/issues/21603.
set -eu
# In a container, MinIO rejects peers on 127.0.0.1, so the servers get another address in a private network namespace.
[ "${1-}" = inside ] || exec unshare --map-root-user --net sh "$0" inside
ip link set lo up
ip address add 192.0.2.1/32 dev lo
dir=$(mktemp -d)
trap 'kill -9 $(cat "$dir"/*.pid); wait; rm -rf "$dir"' EXIT
trap 'exit 130' INT TERM
export MINIO_ROOT_USER=example MINIO_ROOT_PASSWORD=example-password MINIO_UPDATE=off MINIO_BROWSER=off MINIO_CI_CD=on
drives=$(for n in 1 2 3 4; do echo "http://192.0.2.1:900$n$dir/$n"; done)

start() {
  HOME=$dir minio server --address "192.0.2.1:900$1" $drives >>"$dir/$1.log" 2>&1 &
  echo $! >"$dir/$1.pid"
}
crash() { kill -9 "$(cat "$dir/$1.pid")" && rm "$dir/$1.pid"; }
# Usage: s3 SERVER METHOD PATH [FLAG…]. It prints the status code.
s3() {
  url=http://192.0.2.1:900$1/$3 method=$2
  shift 3
  curl --silent --noproxy '*' --aws-sigv4 aws:amz:us-east-1:s3 --user example:example-password --request "$method" \
    --header 'x-amz-content-sha256: UNSIGNED-PAYLOAD' --output /dev/null --write-out '%{http_code}' "$@" "$url"
}
retry() { s3 "$@" --fail --retry 120 --retry-delay 1 --retry-all-errors >/dev/null; }

minio --version | head -n 1
for n in 1 2 3 4; do mkdir -p "$dir/$n/test" && start $n; done
for n in 1 2 3 4; do retry $n PUT test/control --data value; done
crash 4
retry 1 PUT test/key --data value
crash 1
start 4
retry 4 GET test/control
crash 2
echo "two servers down: control $(s3 4 GET test/control), key $(s3 4 GET test/key)"
start 1
start 2
retry 4 GET test/key
echo "all servers up: key $(s3 4 GET test/key)"
