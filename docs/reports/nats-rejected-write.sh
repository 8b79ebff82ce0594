#!/bin/bash
# A deposed leader of a NATS stream rejects a conditional write that its successor commits. See nats-rejected-write.md.
# It needs nats-server, and works in a new directory, on ports 24121 to 24123 and 24131 to 24133.
set -eu
dir=$(mktemp -d)
pids=()
trap '{ kill -KILL "${pids[@]}"; wait; } 2>/dev/null; rm -rf "$dir"' EXIT
trap 'exit 130' INT TERM

# Usage: request SERVER SUBJECT BODY [HEADER]. It prints the first response, or as many as $responses specifies.
request() (
  inbox=inbox.$BASHPID
  printf -v headers 'NATS/1.0\r\n%b\r\n' "${4:+$4\r\n}"
  exec 3<>"/dev/tcp/127.0.0.1/2412$1"
  printf 'CONNECT {"verbose":false,"headers":true}\r\nSUB %s 1\r\nHPUB %s %s %d %d\r\n%s%s\r\n' \
    "$inbox" "$2" "$inbox" ${#headers} $((${#headers} + ${#3})) "$headers" "$3" >&3
  timeout 2 grep --line-buffered --max-count "${responses:-1}" '^{' <&3 | tr -d '\r'
)

# Usage: await PATTERN COMMAND...; repeats the command until its output matches, and prints the pattern's group.
await() {
  for _ in {1..100}; do
    if [[ $("${@:2}") =~ $1 ]]; then echo "${BASH_REMATCH[1]-}" && return; fi
    sleep 0.2
  done
  echo "timed out: ${*:2}" >&2
  return 1
}

# Usage: trial NAME. The name is also the key.
trial() {
  old=$(await '"leader":"n(.)"' request 1 '$JS.API.STREAM.INFO.test' '')
  kill -STOP "${pids[old]}"
  new=$(await "\"leader\":\"n([^$old])\"" request $((old % 3 + 1)) '$JS.API.STREAM.INFO.test' '')
  follower=$((6 - old - new))
  revision=$(await '"seq":([1-9][0-9]*)' request "$new" "test.$1" before)
  if [ "$1" = control ]; then kill -CONT "${pids[old]}" && sleep 3; fi

  # The pause of the follower only delays the acknowledgement, so that the responses arrive in a fixed order.
  kill -STOP "${pids[follower]}"
  echo "$1: write 'after' if the revision is $revision"
  responses=2 request "$new" "test.$1" after "Nats-Expected-Last-Subject-Sequence: $revision" | sed 's/^/  /' &
  sleep 0.3
  kill -CONT "${pids[old]}"
  sleep 0.3
  kill -CONT "${pids[follower]}"
  wait $!
  sleep 2
  value=$(await '"data":"([^"]*)"' request "$new" '$JS.API.STREAM.MSG.GET.test' "{\"last_by_subj\":\"test.$1\"}")
  echo "  the value is '$(base64 -d <<<"$value")'"
}

nats-server --version
for n in 1 2 3; do
  nats-server --jetstream --store_dir "$dir/$n" --name n$n --addr 127.0.0.1 --port 2412$n --cluster_name test \
    --cluster nats://127.0.0.1:2413$n --routes nats://127.0.0.1:24131,nats://127.0.0.1:24132 >"$dir/$n.log" 2>&1 &
  pids[n]=$!
done
# This fails if another server has one of the ports, before any request could change that server.
for n in 1 2 3; do await 'Server is ready' cat "$dir/$n.log" >/dev/null; done
await '"created"' request 1 '$JS.API.STREAM.CREATE.test' \
  '{"name":"test","subjects":["test.*"],"num_replicas":3,"max_msgs_per_subject":1}' >/dev/null
trial control
trial deposed
