#!/bin/sh
# SeaweedFS before 4.18 evaluates the condition of a PUT before it receives the body, so two exclusive PUTs succeed.
# It needs weed and curl 7.71 or later, and uses weed's default ports on 127.0.0.1.
#
# hermes may report this bug at the later read that reveals which PUT came last, although that read is not stale.
# See https://github.com/seaweedfs/seaweedfs/issues/8800.
set -eu
dir=$(mktemp -d)
cd "$dir"
echo '{"identities": [{"name": "anonymous", "actions": ["Admin", "Read", "Write"]}]}' >s3.json
HOME=$dir weed server -dir "$dir" -ip 127.0.0.1 -master.peers none -master.volumeSizeLimitMB 64 \
  -s3 -s3.config s3.json >log 2>&1 &
server=$!
trap 'kill -9 $server; wait; rm -rf "$dir"' EXIT
trap exit INT TERM

s3() {
  path=$1
  shift
  curl --silent --fail "$@" "http://127.0.0.1:8333/bucket$path"
}
put() { s3 "$@" --request PUT --output /dev/null --write-out '%{http_code}' || true; }

# Both PUTs require that the object does not exist. The body of the first arrives after $2 seconds.
race() {
  (sleep "$2" && printf first) | put "/$1" --header 'If-None-Match: *' \
    --upload-file - --header 'Content-Length: 5' --header 'Transfer-Encoding:' >status &
  sleep 2
  second=$(put "/$1" --header 'If-None-Match: *' --header 'Content-Type: text/plain' --data second)
  wait $!
  echo "$1: first PUT $(cat status), second PUT $second, GET returns $(s3 "/$1")"
}

weed version 2>/dev/null | head -n 1
for path in '' /ready; do put "$path" --retry 60 --retry-delay 1 --retry-all-errors >/dev/null; done
race sequential 0
race overlapping 4
