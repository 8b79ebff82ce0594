/** The flags of a replica. The replica process, `hermes replica` and the JSON of `--config FILE` share this table. */
export interface ReplicaFlag {
  readonly name: string;
  /** The placeholder for the flag's value in the help text, such as `DIR`. A boolean flag has none. */
  readonly value?: string;
  readonly about: string;
  /** The short form, which may be repeated: `-v`, `-vv`. */
  readonly char?: 'v';
}

export const REPLICA_FLAGS: readonly ReplicaFlag[] = [
  valueFlag('id', 'N', 'id of this replica: 1 is n1'),
  valueFlag('peers', '2=HOST:PORT,…', 'peer addresses of the other replicas'),
  valueFlag(
    'acceptors',
    '1,2,…',
    "ids of the cluster's initial members, which its first start stores (default: this replica and its peers)",
  ),
  valueFlag('data', 'DIR', 'data directory for the identity and log of this replica'),
  { name: 'bootstrap', about: 'first start of a new cluster; requires an empty data directory' },
  {
    name: 'force-new-cluster',
    about: 'start a new cluster with the data in this directory; requires a new --cluster name',
  },
  valueFlag(
    'listen',
    'HOST:PORT|none',
    'address to listen on for clients (default 127.0.0.1:7400+N)',
  ),
  valueFlag('socket', 'PATH', 'unix socket to listen on for clients as well'),
  valueFlag(
    'password-file',
    'FILE',
    'file whose first line is the password of clients (or set HERMES_PASSWORD)',
  ),
  { name: 'no-protected-mode', about: 'serve clients beyond loopback even without a password' },
  { name: 'owner-only', about: 'on Linux, reject loopback clients of other users, except root' },
  valueFlag(
    'peer-listen',
    'HOST:PORT',
    'address to listen on for other replicas (default 127.0.0.1:7500+N)',
  ),
  valueFlag(
    'cluster',
    'NAME',
    'cluster name; only replicas with the same name connect (default hermes)',
  ),
  valueFlag('protocol', 'NAME', 'replication protocol (default hermes)'),
  valueFlag('mode', 'NAME', 'mode of the protocol (default: its strongest)'),
  valueFlag(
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
  valueFlag('op-timeout-ms', 'MS', 'operation timeout (default 1000)'),
  valueFlag(
    'max-memory-mb',
    'MB',
    'reject writes that add data above this memory use; 0 disables the limit (default: a share of the available memory)',
  ),
  valueFlag('time-scale', 'X', 'multiply all protocol and link timers by X (default 1)'),
  valueFlag('bug', 'NAME,…', 'bugs to inject, by name or number (see hermes bugs)'),
  valueFlag('option', 'NAME=VALUE,…', 'protocol options; each value is on, off or a number'),
  valueFlag('seed', 'N', "seed for the protocol's randomness (default: random)"),
  {
    name: 'fault-points',
    about: 'allow HERMES FAULT to inject clock and disk faults, for testing',
  },
  valueFlag(
    'trace',
    'FILE',
    'record every message, key change and transition in this file (see hermes diagram)',
  ),
  valueFlag(
    'config',
    'FILE',
    'JSON file with these flag names; command-line flags take precedence',
  ),
  { name: 'verbose', char: 'v', about: 'log state changes (-v) or every message (-vv)' },
];

function valueFlag(name: string, value: string, about: string): ReplicaFlag {
  return { name, value, about };
}
