import { describe, expect, test } from 'vitest';
import { isolate, listCopiedPaths } from './isolate.ts';
import { planLayout } from './layout.ts';
import { expandReplicas, type Project, type Service } from './project.ts';
import { rejectUnsupported } from './unsupported.ts';

const OPTIONS = {
  name: 'copy',
  labels: { id: '1' },
  image: 'hermes',
  platform: 'linux/arm64',
  filesRoot: '/files',
  allowOutbound: false,
};
const project = (services: Record<string, Service>, rest = {}): Project => ({
  name: 'shop',
  services,
  ...rest,
});
const copy = (services: Record<string, Service>, rest = {}) =>
  isolate(expandReplicas(project(services, rest)), OPTIONS);
const bind = (source: string, read_only = false) => ({
  type: 'bind',
  source,
  target: '/x',
  read_only,
});

describe('unsupported projects', () => {
  const host = {
    socket: '/home/me/.engine/api',
    resolve: (path: string) => path.replace('/link', '/run'),
  };

  test.each<[Service, string]>([
    [{ network_mode: 'host' }, 'network_mode: host'],
    [{ network_mode: 'container:db' }, 'network_mode: container:db'],
    [{ pid: 'host' }, 'pid: host'],
    [{ privileged: true }, 'privileged'],
    [{ pre_start: [{ privileged: true }] }, 'pre_start: privileged'],
    [{ post_start: [{}, { privileged: true }] }, 'post_start: privileged'],
    [{ pre_stop: [{ privileged: true }] }, 'pre_stop: privileged'],
    [{ pre_start: [{}] }, 'pre_start hook'],
    [{ devices: [{}] }, 'devices'],
    [{ cap_add: ['IPC_LOCK', 'cap_sys_time'] }, 'cap_add: cap_sys_time'],
    [{ volumes_from: ['container:db'] }, 'volumes_from'],
    [{ volumes: [bind('/var/run/docker.sock', true)] }, 'Docker socket'],
    [{ volumes: [bind('/home/me', true)] }, 'Docker socket'],
    [{ volumes: [bind('/', true)] }, 'Docker socket'],
    [{ volumes: [bind('/link/postgresql', true)] }, 'access to the host'],
    [{ volumes: [bind('/var')] }, 'access to the host'],
    [{ networks: { default: { ipv6_address: 'fd00::1' } } }, 'IPv6'],
    [{ command: ['--join', 'host.docker.internal:7001'] }, 'through a port of the host'],
  ])('rejects %j', (service, reason) => {
    const other = { ports: [{ target: 1, published: '7001' }] };
    expect(() => rejectUnsupported(project({ db: service, other }), host)).toThrow(reason);
  });

  test('names the services that require the one that it advises to disable', () => {
    const requires = (required: boolean): Service => ({
      depends_on: { agent: { condition: 'service_started', required } },
    });
    const services = { agent: { privileged: true }, db: requires(true), web: requires(false) };
    expect(() => rejectUnsupported(project(services), host)).toThrow(
      expect.objectContaining({ hint: expect.stringContaining('Because db depends on agent') }),
    );
  });

  test('rejects an external volume', () => {
    const external = project({ db: {} }, { volumes: { data: { external: true } } });
    expect(() => rejectUnsupported(external, host)).toThrow('the volume data is external');
  });

  test('accepts ordinary settings', () => {
    const db = {
      privileged: false,
      post_start: [{ command: ['true'], privileged: false }],
      ipc: 'service:a',
      volumes: [bind('/home/me/shop'), bind('/etc/localtime', true)],
    };
    expect(() => rejectUnsupported(project({ db }), host)).not.toThrow();
  });
});

test('the copy keeps no name, port, label or driver that reaches outside it', () => {
  const db = {
    container_name: 'prod-db',
    ports: [{ target: 1, published: '5432' }],
    labels: { 'traefik.enable': 'true' },
    logging: { driver: 'awslogs' },
    networks: { lan: null },
  };
  const text = JSON.stringify(
    copy(
      { db },
      {
        networks: {
          lan: {
            name: 'prod-lan',
            external: true,
            driver: 'macvlan',
            ipam: { config: [{ subnet: '10.9.0.0/24' }] },
          },
        },
        volumes: { data: { name: 'prod-data', driver_opts: { device: '/srv/data' } } },
      },
    ),
  );
  expect(text).not.toMatch(/5432|traefik|awslogs|"prod-lan|external|macvlan|10\.9|prod-data|srv/);
  // Peers may still address the service by its container name.
  expect(text.match(/"[^"]*":\[?[^:]*prod-db"/g)).toEqual([expect.stringContaining('"aliases"')]);
});

test('writable host paths are copied, with the read-only mounts above and below them', () => {
  const services = {
    a: { volumes: [bind('/p/data/a'), bind('/p/conf', true), bind('/p/logs')] },
    b: { volumes: [bind('/p/data', true), bind('/p/logs/a', true), bind('/p/logs2', true)] },
  };
  expect(listCopiedPaths(project(services))).toEqual(['/p/logs', '/p/data']);
  expect(
    Object.values(copy(services).services).flatMap(({ volumes = [] }) =>
      volumes.map(({ source }) => source),
    ),
  ).toEqual([
    '/files/p/data/a',
    '/p/conf',
    '/files/p/logs',
    '/files/p/data',
    '/files/p/logs/a',
    '/p/logs2',
  ]);
});

test("an image is built once, and never under the user's tag", () => {
  const build = { context: '/p' };
  const { services } = copy({
    a: { build, image: 'shop:1' },
    b: { build },
    c: { image: 'shop:1' },
    d: { image: 'redis' },
  });
  expect(
    ['a', 'b', 'c', 'd'].map((name) => [
      services[name]?.image,
      services[name]?.build !== undefined,
    ]),
  ).toEqual([
    ['copy-image-1', true],
    ['copy-image-1', false],
    ['copy-image-1', false],
    ['redis', false],
  ]);
});

test('a dependency on a service whose profile is not active is dropped', () => {
  const db = { depends_on: { metrics: { condition: 'service_started', required: false } } };
  expect(copy({ db }).services['db']?.depends_on).toEqual({});
});

test('references to a service with replicas lead to its first replica', () => {
  const backup = { volumes_from: ['db:ro'], network_mode: 'service:db', pid: 'service:db' };
  expect(copy({ db: { scale: 2 }, backup }).services['backup']).toMatchObject({
    volumes_from: ['db-1:ro'],
    network_mode: 'service:hermes-net-db-1',
    pid: 'service:db-1',
  });
});

test.each([
  ['10.0.0.0/8', true],
  ['10.5.1.0/24', false],
])('the subnet %s is kept only if a service has an address in it', (subnet, isKept) => {
  const db = { networks: { lan: { ipv4_address: '10.5.0.2' } } };
  const { networks } = copy({ db }, { networks: { lan: { ipam: { config: [{ subnet }] } } } });
  expect(networks?.['lan']?.ipam !== undefined).toBe(isKept);
});

test("a service keeps the host name that includes its network's name", () => {
  const { services } = copy({ db: {} }, { networks: { default: { name: 'backend' } } });
  expect(services['hermes-net-db']?.networks?.['default']?.aliases).toContain('db.backend');
});

test('a network with IPv6 gives a warning', () => {
  const dual = project({ db: {} }, { networks: { lan: { enable_ipv6: true } } });
  expect(planLayout(dual, [], {}).warnings).toEqual([expect.stringContaining('lan has no IPv6')]);
});

describe('layout', () => {
  const shop = expandReplicas(
    project({
      db10: {},
      db2: {
        container_name: 'second',
        depends_on: { init: { condition: 'service_completed_successfully' } },
      },
      cache: { deploy: { replicas: 2 } },
      grafana: { ports: [{ target: 3000, published: '1' }] },
      init: {},
    }),
  );
  const layout = (host: string, scope = {}) => planLayout(shop, [{ host, port: 1 }], scope);

  test('groups the services, without jobs and spared services', () => {
    expect(layout('db*', { spare: ['graf*'], aim: ['db'] })).toEqual({
      groups: [
        ['cache-1', 'cache-2'],
        ['db2', 'db10'],
      ],
      aimed: ['db2', 'db10'],
      spared: ['grafana'],
      reasons: { grafana: 'bystander' },
      data: ['cache-1', 'cache-2', 'db2', 'db10'],
      warnings: [],
      images: [],
      jobs: ['init'],
      endpoints: ['db2', 'db10'].map((name) => ({ name, host: name, port: 1 })),
    });
  });

  test('finds endpoints by alias', () => {
    expect(layout('second').endpoints).toEqual([{ name: 'db2', host: 'second', port: 1 }]);
    expect(layout('cache').endpoints.map(({ host }) => host)).toEqual(['cache-1', 'cache-2']);
  });

  test('rejects a published port', () => {
    expect(() => layout('grafana')).toThrow('1 is the port that grafana publishes');
  });

  test('rejects a pattern that matches nothing', () => {
    expect(() => layout('localhost')).toThrow('--address: no service matches "localhost"');
    expect(() => layout('db2', { spare: ['d.2'] })).toThrow('--spare: no service matches');
  });
});
