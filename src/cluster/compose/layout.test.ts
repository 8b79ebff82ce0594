/** Tests the roles that are inferred for the kinds of Compose projects that people run. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { testDirectory } from '../../history/directory.case.ts';
import { type FaultScope, toScope } from '../roles/scope.ts';
import { planLayout } from './layout.ts';
import { expandReplicas, type Service } from './project.ts';

const dir = testDirectory();

/** Each key lists services, and each value is their image and command. */
type Sketch = Record<string, string | Service>;

function layout(sketch: Sketch, host: string, scope: FaultScope = {}) {
  const services = Object.entries(sketch).flatMap(([names, definition]) => {
    const [image = '', ...command] = typeof definition === 'string' ? definition.split(' ') : [];
    const service = typeof definition === 'string' ? { image, command } : definition;
    return names.split(' ').map((name) => [name, service] as const);
  });
  const project = expandReplicas({ name: 'p', services: Object.fromEntries(services) });
  return planLayout(project, [{ host, port: 1 }], scope);
}

/** Groups are separated by `|`, and those with the data have a `*`. */
function summarize(...args: Parameters<typeof layout>): string {
  const { groups, data = [], spared, reasons = {} } = layout(...args);
  const marked = groups.map(
    (group) => `${data.includes(group[0] ?? '') ? '*' : ''}${group.join(' ')}`,
  );
  return [
    marked.join(' | '),
    ...spared.map((name) => `${name} (${reasons[name] ?? 'asked'})`),
  ].join(', ');
}

const script = (image: string, text: string): Service => ({
  image,
  entrypoint: ['sh', '-c', text],
});

function mount(name: string, text: string) {
  writeFileSync(join(dir, name), text);
  return [{ type: 'bind', source: join(dir, name), target: `/etc/${name}` }];
}

const GALERA = {
  north: { image: 'bitnami/mariadb-galera:11', environment: { CLUSTER_BOOTSTRAP: 'yes' } },
  'south west': { image: 'bitnami/mariadb-galera:11.1', environment: { ADDRESS: 'gcomm://north' } },
  sql: { image: 'proxysql/proxysql', depends_on: { north: { condition: 'service_started' } } },
  pma: 'phpmyadmin',
  shop: { build: { context: '/shop' }, environment: { DB: 'sql:6033' } },
};

test.each<[string, Sketch, string, string]>([
  [
    'names without numbers',
    GALERA,
    'sql',
    '*north south west, pma (bystander), sql (proxy), shop (bystander)',
  ],
  [
    'servers and agents in one series',
    { 'c1 c2 c3': 'consul agent -server -retry-join=c1', c4: 'consul agent -retry-join=c1' },
    'c4',
    '*c1 c2 c3 | c4',
  ],
  [
    'a bootstrap server',
    { first: 'consul agent -server -bootstrap -ui', 'srv-a srv-b': 'consul agent -server' },
    'srv*',
    '*first srv-a srv-b',
  ],
  [
    'a primary, its replicas and their watchers',
    {
      main: 'redis',
      'copy1 copy2': 'redis redis-server --replicaof main 6379',
      'w1 w2': 'redis redis-server /w.conf --sentinel',
      metrics: 'oliver006/redis_exporter',
    },
    'w*',
    '*copy1 copy2 main | w1 w2, metrics (bystander)',
  ],
  [
    'shards',
    {
      'm1 m2': 'mongo mongod --shardsvr --replSet a',
      'm3 m4': 'mongo mongod --shardsvr --replSet=b',
      'm5 m6': 'mongo mongod --configsvr --replSet c',
      m7: 'mongo mongos --configdb c/m5',
      m8: script('mongo', 'until mongosh --host m1 --eval "a; b"; do sleep 1; done'),
    },
    'm7',
    '*m1 m2 | *m3 m4 | m5 m6 | m7, m8 (set-up)',
  ],
  [
    'a server that its own script configures',
    {
      m1: script('mongo', 'mongod --replSet a & sleep 5; mongosh --eval x; wait'),
      m2: 'mongo --replSet a',
    },
    'm*',
    '*m1 m2',
  ],
  [
    'several programs in one image',
    {
      'a1 a2': script('all', 'exec etcd --name $$HOSTNAME'),
      'east west': 'all',
      front: 'all haproxy',
    },
    'front',
    'a1 a2 | *east west, front (proxy)',
  ],
  [
    'subcommands',
    { 'n1 n2': 'weed -v=1 filer', 'n3 n4': 'weed -v=1 volume -port 1', 'roach-init': 'weed init' },
    'n1',
    '*n1 n2 | *n3 n4, roach-init (set-up)',
  ],
  [
    'a subcommand with a digit',
    { master: 'weed master', 'api1 api2': 'weed s3' },
    'api1',
    '*api1 api2 | master',
  ],
  ['a member as the argument', { n1: 'kv kv', 'n2 n3': 'kv kv n1' }, 'n1', '*n1 n2 n3'],
  [
    'storage that nothing names',
    {
      pd: 'x/pd',
      tikv: 'x/tikv --pd=pd:1',
      tidb: 'x/tidb --path=pd:1',
      'tidb-vision': 'x/tidb-vision pd',
    },
    'tidb',
    'pd | *tidb | *tikv, tidb-vision (bystander)',
  ],
  [
    'members that a script joins',
    { mq1: 'broker', 'mq2 mq3': 'broker /opt/enter-cluster.sh' },
    'mq*',
    '*mq1 mq2 mq3',
  ],
  [
    'a seed and its joiners',
    { first: 'kv /seed.sh', 'east west': 'kv /join.sh' },
    'first',
    '*east first west',
  ],
  [
    'scripts with different roles',
    { n1: 'fs /meta.sh', 'n2 n3': 'fs /chunks.sh' },
    'n1',
    'n1 | *n2 n3',
  ],
  [
    'a member that joins in the background',
    {
      mq1: 'rabbitmq',
      mq2: script('rabbitmq', '(sleep 9; rabbitmqctl start_app) &\nrabbitmq-server'),
    },
    'mq1',
    '*mq1 mq2',
  ],
  [
    'a shell that forms the cluster',
    { 'db1 db2': 'mysql', 'db-shell': 'shop/former', gateway: 'mysql-router' },
    'gateway',
    '*db1 db2, db-shell (set-up), gateway (proxy)',
  ],
  [
    'an application with replicas',
    { db: 'postgres', 'storefront1 storefront2 storefront3': 'shop' },
    'db',
    '*db | storefront1 storefront2 storefront3',
  ],
  [
    'replicas behind an unknown server',
    { api: 'front', 'e1 e2 e3': 'engine' },
    'api',
    'api | *e1 e2 e3',
  ],
  ['a monitoring system under test', { 'loki1 loki2': 'grafana/loki' }, 'loki*', '*loki1 loki2'],
  ['only a proxy', { nginx: 'nginx' }, 'nginx', '*nginx'],
])('infers the roles of %s', (_, sketch, host, expected) => {
  expect(summarize(sketch, host)).toBe(expected);
});

test('reads mounted configuration files and scripts', () => {
  const server = { image: 'consul', volumes: mount('server.json', '{ "server": true }') };
  const agent = { image: 'consul', volumes: mount('agent.hcl', '# server = true') };
  expect(summarize({ 'c1 c2': server, c3: agent }, 'c3')).toBe('*c1 c2 | c3');
  const volumes = mount('first.sh', 'mongod --replSet b &\nmongosh </init.js\nwait');
  const m1 = { image: 'mongo', command: ['bash', '/etc/first.sh'], volumes };
  expect(summarize({ m1, m2: 'mongo --replSet a', m3: 'mongo --replSet b' }, 'm*')).toBe(
    '*m1 m3 | m2',
  );
});

describe('flags', () => {
  test('--group replaces the inference, and its name works in --aim', () => {
    const scope = { groups: ['edge=s*h,sql'], aim: ['edge'] };
    expect(layout(GALERA, 'sql', scope)).toMatchObject({
      groups: [
        ['south', 'sql'],
        ['north', 'west'],
      ],
      aimed: ['south', 'sql'],
    });
  });

  test('--aim includes a service that is spared by default', () => {
    expect(summarize(GALERA, 'sql', { aim: ['sql'], spare: ['west'] })).toBe(
      '*north south | sql, west (asked), pma (bystander), shop (bystander)',
    );
  });

  test('the roles in a stored plan are restored whatever is inferred now', () => {
    const stored = {
      groups: [['north'], ['pma'], ['south', 'sql']],
      aimed: ['north', 'pma'],
      spared: ['west', 'shop'],
    };
    expect(layout(GALERA, 'sql', toScope(stored))).toMatchObject(stored);
  });

  test.each([
    [['north'], 'expected a name and services'],
    [['a=nroth'], 'Did you mean'],
    [['a=north', 'b=*th'], 'north into both a and b'],
  ])('rejects --group %j', (groups, text) => {
    expect(() => layout(GALERA, 'sql', { groups })).toThrow(
      expect.toSatisfy(({ message, hint }) => `${message} ${hint}`.includes(text)),
    );
  });
});

const built = (command: string): Service => ({
  build: { context: '/app' },
  command: command.split(' '),
});

test.each<[string, Sketch, string, string, string]>([
  [
    'workers that share an image with the API',
    { 'api1 api2': 'shop node api.js', 'mail1 mail2': 'shop node mail.js', db: 'postgres' },
    'api*',
    'api1 api2 | mail1 mail2 | *db',
    'api1 api2 mail1 mail2',
  ],
  [
    'an application behind a proxy',
    {
      lb: { image: 'nginx', environment: { UPSTREAMS: 'blue green' } },
      'blue green': 'acme/shop',
      cache: 'redis',
      grafana: 'grafana/grafana',
    },
    'lb',
    'blue | green | *cache, grafana (bystander), lb (proxy)',
    'blue green',
  ],
  [
    'a database that the project builds, and a worker that is named after it',
    { web: built('python web.py'), 'redis-worker': 'other', db: { build: { context: '/db' } } },
    'web',
    '*db | web | redis-worker',
    'redis-worker web',
  ],
])('a test tells the application from its dependencies: %s', (_, sketch, host, roles, own) => {
  const scope = { test: 'shop.hermes.ts' };
  expect(summarize(sketch, host, scope)).toBe(roles);
  expect(layout(sketch, host, scope).application?.join(' ')).toBe(own);
});
