/** The flags of a replica. The replica process, `hermes replica` and the JSON of `--config FILE` share this table. */
export interface ReplicaFlag {
  readonly name: string;
  /** The placeholder for its value. A boolean flag has none. */
  readonly value?: string;
  readonly about: string;
  /** The short form, which may be repeated: `-v`, `-vv`. */
  readonly char?: 'v';
}

export const REPLICA_FLAGS: readonly ReplicaFlag[] = [
  takes('id', 'N', 'id of this replica: 1 is n1'),
  takes('peers', '2=HOST:PORT,…', 'peer addresses of the other replicas'),
  takes(
    'acceptors',
    '1,2,…',
    "ids of the cluster's initial members, which vote on views (default: this replica and its peers)",
  ),
  takes('data', 'DIR', 'data directory for the identity and log of this replica'),
  { name: 'bootstrap', about: 'first start of a new cluster; requires an empty data directory' },
  takes('listen', 'HOST:PORT|none', 'address to listen on for clients (default 127.0.0.1:7400+N)'),
  takes('socket', 'PATH', 'unix socket to listen on for clients as well'),
  takes(
    'peer-listen',
    'HOST:PORT',
    'address to listen on for other replicas (default 127.0.0.1:7500+N)',
  ),
  takes(
    'cluster',
    'NAME',
    'cluster name; only replicas with the same name connect (default hermes)',
  ),
  takes('protocol', 'NAME', 'replication protocol (default hermes)'),
  takes('mode', 'NAME', "mode, which sets the read guarantees (default: the protocol's strongest)"),
  takes(
    'secret-file',
    'FILE',
    'file whose first line is the cluster secret (or set HERMES_SECRET)',
  ),
  {
    name: 'secret-stdin',
    about: 'read the secret from the first line of stdin, and exit when stdin is closed',
  },
  {
    name: 'drop-root',
    about: 'if started as root, run as the user nobody, which then owns the data directory',
  },
  takes('op-timeout-ms', 'MS', 'operation timeout (default 1000)'),
  takes('time-scale', 'X', 'multiply all protocol and link timers by X (default 1)'),
  takes('bug', 'NAME,…', 'bugs to inject, by name or number (see hermes bugs)'),
  takes('option', 'NAME=VALUE,…', 'protocol options; each value is on, off or a number'),
  takes('seed', 'N', "seed for the protocol's randomness (default: random)"),
  {
    name: 'fault-points',
    about: 'allow HERMES FAULT to inject clock and disk faults, for testing',
  },
  takes(
    'trace',
    'FILE',
    'record every message, key change and step in this file (see hermes diagram)',
  ),
  takes('config', 'FILE', 'JSON file with these flag names; command-line flags take precedence'),
  { name: 'verbose', char: 'v', about: 'log state changes (-v) or every message (-vv)' },
];

function takes(name: string, value: string, about: string): ReplicaFlag {
  return { name, value, about };
}
