#!/bin/bash
# Starts an etcd member. A member without data must know whether it forms a new cluster or joins the existing one.
set -eu
members=(etcd{1..5})

# A member that has been added, but has not joined yet, is listed without a name after its peer URL.
is_awaited_by() {
  exec 3<>"/dev/tcp/$1/2380" &&
    printf 'GET /members HTTP/1.0\r\n\r\n' >&3 &&
    timeout 2 grep -qF "[\"http://$HOSTNAME:2380\"]}" <&3
}

state=new
cluster=
for member in "${members[@]}"; do
  cluster+=${cluster:+,}$member=http://$member:2380
  if [ $state = new ] && (is_awaited_by "$member") 2>/dev/null; then state=existing; fi
done

exec etcd --name "$HOSTNAME" --data-dir /data --initial-cluster "$cluster" --initial-cluster-state $state \
  --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls "http://$HOSTNAME:2379" \
  --listen-peer-urls http://0.0.0.0:2380 --initial-advertise-peer-urls "http://$HOSTNAME:2380"
