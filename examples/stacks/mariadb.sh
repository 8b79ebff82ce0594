#!/bin/sh
# Runs a temporary MariaDB with the database "test". The arguments are further options for the server.
set -e
PATH=$PATH:/usr/sbin
[ -d "$DATA_DIR/mysql" ] ||
  mariadb-install-db --no-defaults --datadir="$DATA_DIR" --auth-root-authentication-method=normal
exec mariadbd --no-defaults --datadir="$DATA_DIR" --user="$(id -un)" \
  --bind-address=127.0.0.1 --port="$PORT" --socket=mysqld.sock "$@"
