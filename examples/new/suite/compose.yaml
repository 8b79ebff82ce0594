# A test suite of shell scripts, which checks that Redis keeps the writes that it has acknowledged. Run it with:
#
#   hermes fuzz --compose NAME/compose.yaml --suite
#   APPENDONLY=no hermes fuzz --compose NAME/compose.yaml --suite --nemesis kill
#
# The second command turns off the append-only file, so a kill loses data. docs/guides/suites.md describes suites.

services:
  redis:
    image: ${REDIS_IMAGE:-redis:7-alpine}
    command: redis-server --dir /data --appendonly ${APPENDONLY:-yes} --appendfsync always --protected-mode no
    volumes: [data:/data]

  client:
    image: ${REDIS_IMAGE:-redis:7-alpine}
    # The commands and the faults start when a service reports that the set-up is complete. The service must then keep
    # running, because the commands run inside it.
    entrypoint:
      - sh
      - -c
      - |
        until [ "$$(redis-cli -h redis ping)" = PONG ]; do sleep 0.2; done
        echo '{"antithesis_setup": {"status": "complete"}}' >> "$${ANTITHESIS_OUTPUT_DIR:-/tmp}/sdk.jsonl"
        exec sleep 86400
    # Each directory in /opt/antithesis/test/v1 is a template. The prefix of a command's name says when it runs.
    volumes: [./commands:/opt/antithesis/test/v1/main:ro]

volumes:
  data:
