#!/bin/bash
# Successive direct gets on one connection can return an older revision after a newer one. Each replica responds from its own
# state, although https://docs.nats.io/nats-concepts/jetstream/key-value-store guarantees monotonic reads. A client can
# discard a response with a lower revision than it has seen. hermes shows the anomaly with these flags:
#
#     --target nats --mode direct --workload register --keys 1 --ops 4000 --nemesis none
#
# It needs nats-server, and works in a new directory, on ports 24141 to 24143 and 24151 to 24153.
set -eu
dir=$(mktemp -d)
pids=()
trap '{ kill -KILL "${pids[@]}"; wait; } 2>/dev/null; rm -rf "$dir"' EXIT
trap 'exit 130' INT TERM

# Usage: receive PATTERN. It waits for a line that matches the pattern, and sets $match to the pattern's group.
receive() {
  while read -r -t 1 line <&3; do
    if [[ $line =~ $1 ]]; then match=${BASH_REMATCH[1]-} && return; fi
  done
  return 1
}

# Usage: request SUBJECT BODY PATTERN. A new inbox excludes late responses to earlier requests.
request() {
  inbox=$((${inbox:-0} + 1))
  printf 'UNSUB 1\r\nSUB inbox.%d 1\r\nPUB %s inbox.%d %d\r\n%s\r\n' $inbox "$1" $inbox ${#2} "$2" >&3
  receive "$3"
}

# Usage: await COMMAND...; repeats the command until it succeeds.
await() {
  for _ in {1..30}; do
    if "$@"; then return; fi
    sleep 0.2
  done
  echo "timed out: $*" >&2
  return 1
}

# Usage: trial NAME SUBJECT PATTERN. It reads until a read is delayed, or 20 times, and then resumes the follower.
trial() {
  get=(request "$2" '{"last_by_subj":"test.key"}' "$3")
  kill -STOP "${pids[follower]}"
  printf 'PUB test.key 5\r\nvalue\r\n%.0s' {1..999} >&3
  request test.key value '"seq":([0-9]+)'
  await "${get[@]}"
  echo "$1: a read returns revision $match"
  delayed=false
  for _ in {1..20}; do "${get[@]}" || { delayed=true && break; }; done
  kill -CONT "${pids[follower]}"
  if $delayed; then receive "$3"; fi
  echo "  a later read returns revision $match"
}

nats-server --version
for n in 1 2 3; do
  nats-server --jetstream --store_dir "$dir/$n" --name n$n --addr 127.0.0.1 --port 2414$n --cluster_name test \
    --cluster nats://127.0.0.1:2415$n --routes nats://127.0.0.1:24151,nats://127.0.0.1:24152 >"$dir/$n.log" 2>&1 &
  pids[n]=$!
done
# This fails if another server has one of the ports, before any request could change that server.
for n in 1 2 3; do await grep --quiet 'Server is ready' "$dir/$n.log"; done
exec 3<>/dev/tcp/127.0.0.1/24141
printf 'CONNECT {"verbose":false,"headers":true}\r\n' >&3
await request '$JS.API.STREAM.CREATE.test' \
  '{"name":"test","subjects":["test.*"],"num_replicas":3,"max_msgs_per_subject":1,"allow_direct":true}' '"created"'
await request '$JS.API.STREAM.INFO.test' '' '"leader":"n(.)"'
follower=$((match == 2 ? 3 : 2))
await request test.key value '"seq":[1-9]'
# A follower serves direct gets only after it has found that it is current.
sleep 5
trial control '$JS.API.STREAM.MSG.GET.test' '"seq":([0-9]+)'
sleep 1
trial direct '$JS.API.DIRECT.GET.test' '^Nats-Sequence: ([0-9]+)'
