#!/bin/sh
# Runs a temporary RabbitMQ on the loopback interface, with the port mapper that listens on EPMD_PORT.
export HOME="$DATA_DIR" RABBITMQ_MNESIA_BASE="$DATA_DIR" RABBITMQ_LOG_BASE="$DATA_DIR"
export RABBITMQ_ENABLED_PLUGINS_FILE="$DATA_DIR/plugins" RABBITMQ_NODENAME=rabbit@localhost
export RABBITMQ_NODE_IP_ADDRESS=127.0.0.1 RABBITMQ_NODE_PORT="$PORT"
# The default of PORT + 20000 may be out of range, or in use as an ephemeral port.
export RABBITMQ_DIST_PORT=$((10000 + PORT % 10000))
export ERL_EPMD_ADDRESS=127.0.0.1 ERL_EPMD_PORT="$EPMD_PORT"
export RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS='-kernel inet_dist_use_interface {127,0,0,1}'
# Debian's wrapper in /usr/sbin would switch to the account of the system's own broker.
PATH=/usr/lib/rabbitmq/bin:$PATH
exec rabbitmq-server
