/** The client for `http://` and `https://` URLs. A template describes the store's requests and responses. */
import { extname } from 'node:path';
import {
  type Mode,
  type NodeInfo,
  rememberSecrets,
  type Target,
  type UrlSettings,
  UserError,
} from '../../src/cluster/target-api.ts';
import { findLeader } from '../shared/find-leader.ts';
import { onAnyNode } from '../shared/run-namespace.ts';
import { findBuiltInTemplate } from './http/built-in.ts';
import { describeResponse, showsLeader } from './http/exchange.ts';
import { probe, PROBE_KEY, tryEntries } from './http/probe.ts';
import { Store } from './http/store.ts';
import { buildTemplate, type Entry, loadTemplate, type Template } from './http/template.ts';

const MODE: Mode = {
  name: 'linearizable',
  promises: ['linearizable'],
  about: 'the default check for an HTTP store; --expect changes it',
  caveat:
    'hermes cannot know what this store guarantees, and assumes linearizability; --expect selects another check.',
};

export default async function http(settings: UrlSettings): Promise<Target> {
  const { template } = settings;
  if (template === undefined)
    throw new UserError(
      'an HTTP URL needs a template that describes the requests of the store.',
      'Pass --client consul, nomad or vault, or write a template with hermes new client.',
    );
  if (extname(template) === '') return builtInClient(template, settings);
  return templateClient(await loadTemplate(template), settings);
}

function builtInClient(name: string, settings: UrlSettings, mode?: string): Target {
  const builtIn = findBuiltInTemplate(name);
  const { modes, failoverMs, unready, restartHazard } = builtIn;
  const [entries, parameters] = builtIn.describe(mode ?? modes[0].name, settings.parameters);
  const headers = Object.fromEntries(
    Object.entries(builtIn.headers)
      .filter(([, variable]) => process.env[variable])
      .map(([header, variable]) => [header, `\${${variable}}`]),
  );
  const template = buildTemplate(name, { ...entries, headers }, process.env);
  return {
    ...templateClient(template, { ...settings, parameters }, unready),
    name,
    modes,
    failoverMs,
    restartHazard,
    inMode: (other) => builtInClient(name, settings, other),
  };
}

function templateClient(template: Template, settings: UrlSettings, unready?: string): Target {
  const { entries, variables } = template;
  // Variables usually hold credentials, whatever their names are.
  for (const value of Object.values(variables))
    for (const SECRET of [value, encodeURIComponent(value)]) rememberSecrets({ SECRET });
  const keys = new Set<number | string>([PROBE_KEY]);
  const open = (node: NodeInfo): Store => new Store(node, settings, template, keys);
  const { leader, purge: _, create, ...named } = entries;
  const operations = Object.keys({ ...named, ...(create && { cas: create }) });
  const removal = (['purge', 'delete'] as const).find((name) => name in entries);
  const removeKeys = async (node: NodeInfo, f: string, signal: AbortSignal): Promise<void> => {
    const store = open(node);
    try {
      for (const key of keys) await store.invoke({ f, key, value: null }, signal);
    } finally {
      await store.close();
    }
  };
  return {
    name: 'http',
    operations,
    maxValueBytes: template.maxValueBytes,
    modes: [MODE],
    // A key can be created only once, so testing that needs many keys and clients that meet on them.
    ...(create && { defaults: { keys: 2, opsPerKey: 'cas' in entries ? 40 : 8 } }),
    warnings({ name, mix }) {
      const missing = Object.keys(mix).filter((f) => mix[f] === 0 && !operations.includes(f));
      if (mix['cas']) missing.push(...['cas', 'create'].filter((each) => !(each in entries)));
      if (missing.length === 0) return [];
      return [
        `the template has no entry for ${missing.join(', ')}, so that part of the workload ${name} is not tested`,
      ];
    },
    // A follower may reject every request, so any other response shows that the node is up, and `setup` checks the rest.
    async ready(node, signal) {
      const response = await probe(open(node), entries.read as Entry, signal);
      if (unready !== undefined && response.body.includes(unready))
        throw new Error(describeResponse(response));
    },
    setup: (nodes, signal) => tryEntries(nodes, open, template, signal),
    connect: async (node) => open(node),
    ...(removal && {
      teardown: (nodes, signal) => onAnyNode(nodes, (node) => removeKeys(node, removal, signal)),
    }),
    ...(leader && {
      leader: (nodes) =>
        findLeader(nodes, async (node, signal) =>
          showsLeader(leader, await probe(open(node), leader, signal)),
        ),
    }),
  };
}
