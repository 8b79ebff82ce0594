/**
 * The flags of a replica, in one table for the replica process, for `hermes replica`, and for the JSON of `--config
 * FILE`, which has the same names.
 */
export interface ReplicaFlag {
  readonly name: string;
  /** What it takes; absent: it is there or not. */
  readonly value?: string;
  readonly about: string;
  /** Its short form, which counts: `-v`, `-vv`. */
  readonly char?: 'v';
}

export const REPLICA_FLAGS: readonly ReplicaFlag[] = [
  takes('id', 'N', 'number of this replica: 1 is n1'),
  takes('peers', '2=HOST:PORT,…', 'addresses at which the other replicas listen to replicas'),
  takes(
    'acceptors',
    '1,2,…',
    "numbers of the cluster's first replicas, which decide on its views (default: this one and its peers)",
  ),
  takes('data', 'DIR', 'folder of its own for identity and log'),
  { name: 'bootstrap', about: 'first start of a new cluster; wants an empty folder' },
  takes('listen', 'HOST:PORT|none', 'where clients are listened to (default 127.0.0.1:7400+N)'),
  takes('socket', 'PATH', 'unix socket on which clients are listened to as well'),
  takes('peer-listen', 'HOST:PORT', 'where replicas are listened to (default 127.0.0.1:7500+N)'),
  takes('cluster', 'NAME', 'name of the cluster: only replicas of one name link (default hermes)'),
  takes('protocol', 'NAME', 'replication protocol (default hermes)'),
  takes('mode', 'NAME', "way of use: what reads promise (default: the protocol's strongest)"),
  takes(
    'secret-file',
    'FILE',
    'file whose first line is the secret of the cluster (or HERMES_SECRET in the environment)',
  ),
  {
    name: 'secret-stdin',
    about: 'first line of stdin is the secret, the end of stdin ends the replica',
  },
  {
    name: 'drop-root',
    about: 'if started as root, run as nobody, who then owns the data directory',
  },
  takes('op-timeout-ms', 'MS', 'deadline of an operation (default 1000)'),
  takes('time-scale', 'X', 'all timers of protocol and links times X (default 1)'),
  takes('bug', 'NAME,…', 'planted bugs, by name or number (see hermes bugs)'),
  takes('option', 'NAME=VALUE,…', 'options of the protocol: on, off, or a number'),
  takes('seed', 'N', "seed of the protocol's chance (default: random)"),
  { name: 'fault-points', about: 'for tests: HERMES FAULT may disturb its clock and its disk' },
  takes(
    'trace',
    'FILE',
    'every message, change of a key and step goes to this file (hermes diagram)',
  ),
  takes('config', 'FILE', 'JSON with these names; flags win'),
  { name: 'verbose', char: 'v', about: 'log changes of state (-v), every message (-vv)' },
];

function takes(name: string, value: string, about: string): ReplicaFlag {
  return { name, value, about };
}
