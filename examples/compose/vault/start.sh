# Starts a server and unseals it. At its first start, vault1 also initializes the cluster.
mkdir -p /data
cat >/tmp/server.hcl <<END
api_addr      = "http://$HOSTNAME:8200"
cluster_addr  = "http://$HOSTNAME:8201"
disable_mlock = true
listener "tcp" {
  address     = "0.0.0.0:8200"
  tls_disable = true
}
storage "raft" {
  path                   = "/data"
  node_id                = "$HOSTNAME"
  performance_multiplier = 1
  retry_join { leader_api_addr = "http://vault1:8200" }
}
END

persist() { until "$@"; do sleep 1; done; }
field() { sed -n "s/^$1: //p" /keys/init; }
initialize() { vault operator init -key-shares 1 -key-threshold 1 >/keys/new && mv /keys/new /keys/init; }
unseal() { vault operator unseal "$(field 'Unseal Key 1')" && vault status; }
(
  if [ "$HOSTNAME" = vault1 ] && [ ! -e /keys/init ]; then
    persist initialize
    persist unseal
    export VAULT_TOKEN=$(field 'Initial Root Token')
    persist vault secrets enable -path secret kv-v2
    persist vault token create -id "$CLIENT_TOKEN"
  else
    persist test -e /keys/init
    persist unseal
  fi
) >/dev/null &
exec vault server -config /tmp/server.hcl
