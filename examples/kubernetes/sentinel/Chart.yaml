# Redis replicates asynchronously, so a failover loses acknowledged writes:
#   helm template cache . -n trial | hermes fuzz --kubernetes - --context kind-kind \
#     --address redis://:example-password@cache-sentinel:26379 --workload set --nemesis partition:leader --failover 5
apiVersion: v2
name: sentinel
description: Redis with three sentinels behind a Service
version: 1.0.0
