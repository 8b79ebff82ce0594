#!/bin/bash
# A server that is killed while it updates a stream does not load that stream again. See nats-stream-update.md.
# It needs nats-server, strace and permission to trace, and works in a new directory, on port 24161.
set -eu
dir=$(mktemp -d)
pid=
trap '{ [ -z "$pid" ] || kill -KILL "$pid" || true; wait; } 2>/dev/null; rm -rf "$dir"' EXIT
trap 'exit 130' INT TERM

# Usage: await COMMAND...; repeats the command until it succeeds.
await() {
  for _ in {1..100}; do
    if "$@"; then return; fi
    sleep 0.1
  done
  echo "timed out: $*" >&2
  return 1
}

send() { printf 'PUB %s inbox %d\r\n%s\r\n' "$1" ${#2} "$2" >&3; }

# Usage: request SUBJECT BODY PATTERN. It prints the part of the response that matches the pattern.
request() {
  send "$1" "$2"
  while read -r -t 10 line <&3; do
    if [[ $line == '{'* && $line =~ $3 ]]; then echo "${BASH_REMATCH[0]}" && return; fi
  done
  return 1
}

start() {
  : >"$dir/log"
  nats-server --jetstream --store_dir "$store" --addr 127.0.0.1 --port 24161 >>"$dir/log" 2>&1 &
  pid=$!
  # This fails if another server has the port, before any request could change that server.
  await grep --quiet 'Server is ready' "$dir/log"
  exec 3<>/dev/tcp/127.0.0.1/24161
  printf 'CONNECT {"verbose":false}\r\nSUB inbox 1\r\n' >&3
}

# Usage: trial FILE. The server dies when it opens that file of the stream, or its temporary copy, for an update.
trial() {
  store=$dir/$1
  local file=$store/jetstream/\$G/streams/test/$1 state='"messages":[0-9]+|stream not found'
  start
  request '$JS.API.STREAM.CREATE.test' '{"name":"test"}' '"created"' >/dev/null
  for n in 1 2 3; do request test value "\"seq\": ?$n" >/dev/null; done
  : >"$dir/strace.log"
  strace -f -o /dev/null -P "$file" -P "$file.tmp" -e trace=openat -e inject=openat:error=EIO:signal=KILL \
    -p "$pid" 2>>"$dir/strace.log" &
  await grep --quiet attached "$dir/strace.log"
  { send '$JS.API.STREAM.UPDATE.test' '{"name":"test","description":"new"}' && wait; } 2>/dev/null
  start
  echo "killed before it writes $1: $(request '$JS.API.STREAM.INFO.test' '' "$state")"
  if grep --quiet 'checksums do not match' "$dir/log"; then
    echo "  after the stream is created again: $(request '$JS.API.STREAM.CREATE.test' '{"name":"test"}' "$state")"
  fi
  kill "$pid" && wait
  pid=
}

nats-server --version
trial meta.inf
trial meta.sum
