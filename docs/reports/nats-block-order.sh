#!/bin/bash
# A killed server deletes the latest value of a key during its recovery. See nats-block-order.md.
# It needs nats-server, and works in a new directory, on port 24171.
set -eu
dir=$(mktemp -d)
pid=
trap '{ [ -z "$pid" ] || kill -KILL "$pid" || true; wait; } 2>/dev/null; rm -rf "$dir"' EXIT
trap 'exit 130' INT TERM
# Four of these values fill a block of 4 MiB.
filler=$(printf '%01000000d' 0)

# Usage: request SUBJECT BODY PATTERN. It prints the part of the response that matches the pattern.
request() {
  printf 'PUB %s inbox %d\r\n%s\r\n' "$1" ${#2} "$2" >&3
  while read -r -t 10 line <&3; do
    if [[ $line == '{'* && $line =~ $3 ]]; then echo "${BASH_REMATCH[-1]}" && return; fi
  done
  return 1
}

put() { request "kv.$1" "$2" '"seq": ?[1-9]' >/dev/null; }

get() {
  local found
  found=$(request '$JS.API.STREAM.MSG.GET.kv' '{"last_by_subj":"kv.key"}' '"(data|description)":"([^"]*)')
  if [[ $found == *' '* ]]; then echo "$found"; else base64 --decode <<<"$found"; fi
}

start() {
  : >"$dir/log"
  nats-server --jetstream --store_dir "$store" --addr 127.0.0.1 --port 24171 >>"$dir/log" 2>&1 &
  pid=$!
  # This fails if another server has the port, before any request could change that server.
  timeout 20 sh -c 'until grep --quiet "Server is ready" "$0"; do sleep 0.1; done' "$dir/log"
  exec 3<>/dev/tcp/127.0.0.1/24171
  printf 'CONNECT {"verbose":false}\r\nSUB inbox 1\r\n' >&3
}

crash() {
  { kill -KILL "$pid" && wait "$pid"; } 2>/dev/null || true
  pid=
}

# Usage: fill BLOCK. It writes other keys until the stream has started that block.
fill() {
  until [ -e "$store/jetstream/\$G/streams/kv/msgs/$1.blk" ]; do put "filler$((++fillers))" "$filler"; done
}

# Usage: trial BLOCK. The old value is in that block, and the new value in the next one.
trial() {
  store=$dir/$1 fillers=0
  start
  request '$JS.API.STREAM.CREATE.kv' '{"name":"kv","subjects":["kv.*"],"max_msgs_per_subject":1}' created >/dev/null
  fill "$1"
  put key old && put other old
  fill $(($1 + 1))
  # A block's index is written at most every 500 ms, so it records the first of these two removals but not the second.
  sleep 1
  put other new && put key new
  echo -n "blocks $1 and $(($1 + 1)): $(get)"
  for restart in 1 2; do
    crash && start
    echo -n "; after restart $restart: $(get)"
  done
  echo
  crash
}

nats-server --version
trial 8
trial 9
