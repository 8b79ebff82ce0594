# Starts a node. At its first start, garage1 also connects the nodes and creates the bucket.
cat >/etc/garage.toml <<END
metadata_dir = "/data/meta"
data_dir = "/data/blocks"
replication_factor = 3
consistency_mode = "$CONSISTENCY"
rpc_bind_addr = "0.0.0.0:3901"
rpc_public_addr = "$HOSTNAME:3901"
rpc_secret = "$KEY_SECRET"
bootstrap_peers = [$(sed 's/.*/"&",/' /ids/* 2>/dev/null)]
[s3_api]
s3_region = "us-east-1"
api_bind_addr = "0.0.0.0:3900"
END

persist() { until "$@"; do sleep 0.3; done; }
publish_id() { garage node id --quiet >"/ids/$HOSTNAME"; }
join() { garage node connect "$(cat "/ids/$1")" && garage layout assign --zone "$1" --capacity 1G "$(cut -d@ -f1 "/ids/$1")"; }
[ -e "/ids/$HOSTNAME" ] || (
  persist publish_id
  [ "$HOSTNAME" = garage1 ] || exit
  for node in garage1 garage2 garage3; do persist join $node; done
  persist garage layout apply --version 1
  persist garage key import --yes "$KEY_ID" "$KEY_SECRET"
  persist garage bucket create test
  persist garage bucket allow --read --write --key "$KEY_ID" test
) >/dev/null &
exec garage server
