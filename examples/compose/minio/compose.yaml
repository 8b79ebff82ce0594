# Four MinIO servers with one drive each, which is the smallest cluster that can lose a server and still accept writes.
x-server: &server
  build: { context: .., dockerfile: conda.Dockerfile, args: { CONDA_PACKAGE: minio-server } }
  environment:
    MINIO_ROOT_USER: ${AWS_ACCESS_KEY_ID:?choose a user}
    MINIO_ROOT_PASSWORD: ${AWS_SECRET_ACCESS_KEY:?choose a password}
    MINIO_UPDATE: 'off'
    MINIO_BROWSER: 'off'
    # This permits a drive on the root file system.
    MINIO_CI_CD: 'on'
  # A directory on every drive is a bucket.
  command: sh -c 'mkdir -p /data/test && exec minio server http://minio{1...4}:9000/data'

services:
  minio1: { <<: *server, hostname: minio1 }
  minio2: { <<: *server, hostname: minio2 }
  minio3: { <<: *server, hostname: minio3 }
  minio4: { <<: *server, hostname: minio4 }
