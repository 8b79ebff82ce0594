/** The templates that `--client` selects by name. */
import {
  didYouMean,
  type Mode,
  type UrlSettings,
  UserError,
} from '../../../src/cluster/target-api.ts';

export interface BuiltInTemplate {
  readonly modes: readonly [Mode, ...Mode[]];
  readonly failoverMs: number;
  /** The text of the response of a server that is up but needs an administrator. */
  readonly unready?: string;
  readonly restartHazard?: string;
  /** The environment variable that supplies each header, as in the system's own tools. All are optional. */
  readonly headers: Readonly<Record<string, string>>;
  /** Returns the template, and the parameters of the URL that every request should carry. */
  describe(
    mode: string,
    parameters: UrlSettings['parameters'],
  ): [entries: object, parameters: UrlSettings['parameters']];
}

/** A server returns this error only before it has forwarded or applied the request. */
const NO_LEADER = { status: 500, body: 'No cluster leader' };

/** All three systems apply updates through Raft, and by default let a former leader serve reads until its lease ends. */
function staleReadMode(name: string, about: string, source: string): Mode {
  return {
    name,
    about,
    promises: ['linearizable-updates'],
    documented: { 'linearizable-updates': `[Only reads may be stale](${source})` },
  };
}

const CONSUL_MANUAL = 'https://developer.hashicorp.com/consul/api-docs/features/consistency';
const NOMAD_MANUAL = 'https://developer.hashicorp.com/nomad/api-docs#consistency-modes';
const VAULT_MANUAL = 'https://developer.hashicorp.com/vault/docs/enterprise/consistency';
const LEASED_READS = 'the leader serves reads, which may be stale during a failover';
const LOCAL_READS = 'any server serves reads, which may be arbitrarily stale';

const consul: BuiltInTemplate = {
  modes: [
    {
      name: 'consistent',
      about: 'the leader confirms its role with a quorum before each read',
      promises: ['linearizable'],
      documented: { linearizable: `[Strongly consistent without caveats](${CONSUL_MANUAL})` },
    },
    staleReadMode('default', LEASED_READS, CONSUL_MANUAL),
    staleReadMode('stale', LOCAL_READS, CONSUL_MANUAL),
  ],
  // With the default raft_multiplier, an election starts 5 to 10 s after the last heartbeat.
  failoverMs: 10_000,
  headers: { 'X-Consul-Token': 'CONSUL_HTTP_TOKEN' },
  describe(mode, parameters) {
    const path = '/v1/kv/{key}';
    const update = { body: '{value}', ok: { status: 200, body: 'true' } };
    const mismatch = { status: 200, body: 'false' };
    const get = mode === 'default' ? path : `${path}?${mode}`;
    const entries = {
      // `kv_max_value_size` is 512 KiB by default.
      maxValueBytes: 500_000,
      rejected: NO_LEADER,
      read: { get, value: '0.Value', encoding: 'base64', version: '0.ModifyIndex', absent: 404 },
      write: { put: path, ...update },
      cas: { put: `${path}?cas={version}`, ...update, mismatch },
      create: { put: `${path}?cas=0`, ...update, mismatch },
      delete: { delete: path },
      leader: { get: '/v1/agent/self', value: 'Stats.consul.leader' },
    };
    return [entries, parameters];
  },
};

const nomad: BuiltInTemplate = {
  modes: [
    staleReadMode('default', LEASED_READS, NOMAD_MANUAL),
    staleReadMode('stale', LOCAL_READS, NOMAD_MANUAL),
  ],
  failoverMs: 3_000,
  headers: { 'X-Nomad-Token': 'NOMAD_TOKEN' },
  describe(mode, parameters) {
    const path = '/v1/var/{key}';
    const body = { Items: { value: '{value}' } };
    const get = mode === 'default' ? path : `${path}?${mode}`;
    const absent = { status: 404, body: 'variable not found' };
    const entries = {
      // The items of a variable are limited to 64 KiB since Nomad 1.5.
      maxValueBytes: 65_000,
      rejected: NO_LEADER,
      read: { get, value: 'Items.value', version: 'ModifyIndex', absent },
      write: { put: path, body },
      cas: { put: `${path}?cas={version}`, body, mismatch: 409 },
      create: { put: `${path}?cas=0`, body, mismatch: 409 },
      delete: { delete: path },
      leader: { get: '/v1/agent/self', value: 'stats.nomad.leader' },
    };
    return [entries, parameters];
  },
};

const vault: BuiltInTemplate = {
  modes: [staleReadMode('default', LEASED_READS, VAULT_MANUAL)],
  // Integrated storage has the same default timeouts as Consul.
  failoverMs: 10_000,
  unready: 'Vault is sealed',
  restartHazard: 'a restarted Vault server stays sealed unless it has auto-unseal',
  headers: { 'X-Vault-Token': 'VAULT_TOKEN', 'X-Vault-Namespace': 'VAULT_NAMESPACE' },
  describe(_, { mount = 'secret', ...parameters }) {
    const root = `/v1/${encodeURI(mount).replaceAll(/[?#]/g, encodeURIComponent)}`;
    const path = `${root}/data/{key}`;
    const data = { value: '{value}' };
    const mismatch = { status: 400, body: 'check-and-set parameter did not match' };
    // The response for a missing mount has the same status, but names an error.
    const absent = { status: 404, body: '"errors":[]' };
    const entries = {
      // An entry is limited to 1 MiB in integrated storage, and to 512 KiB of base64 in a Consul transaction.
      maxValueBytes: 380_000,
      // A standby also redirects after forwarding has failed, when the leader may have applied the request.
      redirects: false,
      rejected: { status: 500, body: 'active cluster node not found' },
      read: { get: path, value: 'data.data.value', version: 'data.metadata.version', absent },
      write: { post: path, body: { data } },
      cas: {
        post: path,
        body: '{"data":{"value":"{value}"},"options":{"cas":{version}}}',
        mismatch,
      },
      create: { post: path, body: { data, options: { cas: 0 } }, mismatch },
      // A key that is created again reuses its versions, so no workload may delete one.
      purge: { delete: `${root}/metadata/{key}` },
      leader: { get: '/v1/sys/leader', value: 'is_self' },
    };
    return [entries, parameters];
  },
};

export const BUILT_IN_TEMPLATES: ReadonlyMap<string, BuiltInTemplate> = new Map(
  Object.entries({ consul, nomad, vault }),
);

export function findBuiltInTemplate(name: string): BuiltInTemplate {
  const template = BUILT_IN_TEMPLATES.get(name);
  if (template !== undefined) return template;
  const names = [...BUILT_IN_TEMPLATES.keys()];
  throw new UserError(
    `--client ${name}: there is no such template.`,
    `${didYouMean(name, names)}Choose ${names.join(', ')}, or give a JSON or YAML file.`,
  );
}
