# SeaweedFS with a master, a filer, two S3 gateways and three volume servers, two of which store each object.
x-image: &image
  build:
    {
      context: ../../../examples/compose,
      dockerfile: conda.Dockerfile,
      args: { CONDA_PACKAGE: seaweedfs },
    }

x-volume: &volume
  <<: *image
  command: weed volume -dir /tmp -max 40 -master master:9333

x-gateway: &gateway
  <<: *image
  environment:
    AWS_ACCESS_KEY_ID: ${AWS_ACCESS_KEY_ID:?choose a user}
    AWS_SECRET_ACCESS_KEY: ${AWS_SECRET_ACCESS_KEY:?choose a password}
  depends_on: { bucket: { condition: service_completed_successfully } }
  command: weed s3 -filer filer:8888

services:
  master:
    <<: *image
    command: weed master -ip master -peers none -mdir /tmp -defaultReplication 001 -volumeSizeLimitMB 64
  volume1: *volume
  volume2: *volume
  volume3: *volume
  filer:
    <<: *image
    restart: on-failure
    command: weed filer -ip filer -master master:9333 -defaultStoreDir /tmp
  bucket:
    <<: *image
    depends_on: [master, filer]
    command: >-
      sh -c 'until echo s3.bucket.create -name test | weed shell -master master:9333 -filer filer:8888 | grep created;
      do sleep 1; done'
  gateway1: *gateway
  gateway2: *gateway

x-hermes:
  address: s3://gateway*:8333/test
