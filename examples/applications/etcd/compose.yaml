# Five etcd members, so that a quorum remains available while one is being replaced.
x-member: &member
  build: { context: ../../compose, args: { PACKAGES: etcd-server } }
  volumes: ['./start.sh:/start.sh:ro']
  command: bash /start.sh

services:
  etcd1: { <<: *member, hostname: etcd1 }
  etcd2: { <<: *member, hostname: etcd2 }
  etcd3: { <<: *member, hostname: etcd3 }
  etcd4: { <<: *member, hostname: etcd4 }
  etcd5: { <<: *member, hostname: etcd5 }
