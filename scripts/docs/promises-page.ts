/** Lists what every mode of every system guarantees, and generates the last section of `targets.md` from that list. */
import { readdirSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { Mode } from '../../src/base/mode.ts';
import { loadTarget, TARGETS } from '../../src/runner/setup/user-modules.ts';
import { loadUrlTarget } from '../../src/cluster/target/url-target.ts';
import { loadProtocol, PROTOCOL_NAMES } from '../../src/kv/protocols/protocols.ts';
import { BUILT_IN_TEMPLATES } from '../../targets/url/http/built-in.ts';

export interface System {
  /** The flag that selects the system. */
  readonly flag: 'target' | 'address' | 'client' | 'protocol';
  readonly name: string;
  readonly modes: readonly Mode[];
}

const HTTP_TEMPLATE = fileURLToPath(
  new URL('../../examples/compose/etcd/quorum-reads.json', import.meta.url),
);

export async function listSystems(): Promise<System[]> {
  const clients = readdirSync(new URL('../../targets/url', import.meta.url)).flatMap(
    (file) => /^[\da-z]+(?=\.ts$)/.exec(file) ?? [],
  );
  const systems = [
    ...TARGETS.map(async (name) => toSystem('target', name, (await loadTarget(name)).value)),
    ...clients.map(async (name) => toSystem('address', name, await loadClient(name))),
    ...[...BUILT_IN_TEMPLATES].map(async ([name, template]) => toSystem('client', name, template)),
    ...PROTOCOL_NAMES.map(async (name) => toSystem('protocol', name, loadProtocol(name) ?? {})),
  ];
  return Promise.all(systems);
}

function toSystem(
  flag: System['flag'],
  name: string,
  { modes = [] }: { readonly modes?: readonly Mode[] },
): System {
  return { flag, name, modes };
}

/** Some schemes require a path, and others reject one. */
function loadClient(scheme: string): ReturnType<typeof loadUrlTarget> {
  // The S3 client does not load without credentials. Nothing is sent with them.
  for (const name of ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY'])
    process.env[name] ||= 'placeholder';
  const client = scheme === 'http' ? HTTP_TEMPLATE : undefined;
  const load = (path: string) => loadUrlTarget({ address: `${scheme}://db${path}`, client });
  return load('').catch(() => load('/app'));
}

/** Returns the checks that test the guarantees of a mode. */
export function listChecks({ promises, documented = {} }: Mode): string[] {
  return [...new Set([...promises, ...Object.keys(documented)])];
}

/** Most caveats name all of these faults, so the page lists them once. */
const CRASH_FAULTS =
  '`power`, `disk:lose-unsynced`, `disk:torn`, `kill`, `partition:restart`, `corrupt`, `disk:full`, `disk:eio`';

const HEADING = '## Guarantees\n';
const INTRODUCTION = `${HEADING}
<!-- npm run docs generates the rest of this page from the modes in targets/ and src/kv/protocols. -->

Each mode lists its [checks](checkers.md), with the vendor's guarantee in parentheses where it first appears.
A system's first mode is its default.
Consistency models apply to the transactional workloads, and \`kafka\`, \`total-queue\`, \`watch\`, \`long-fork\` and
\`list-after-write\` to their own.

The *crash faults* are ${CRASH_FAULTS}.`;

interface Caveat {
  /** The workloads or faults to which the caveat is limited. It is empty if the caveat always applies. */
  readonly condition: string;
  readonly text: string;
}

/** Returns the page of targets with its section on guarantees regenerated. */
export async function withPromises(page: string): Promise<string> {
  const [handwritten] = page.split(HEADING);
  return `${handwritten}${await renderPromises()}`;
}

async function renderPromises(): Promise<string> {
  const quoted = new Set<string>();
  const owners = new Map<string, System>();
  const summarize = ({ modes }: System): string =>
    JSON.stringify(modes.map((mode) => [mode.name, summarizeChecks(mode), listCaveats(mode)]));
  const identical = [...Map.groupBy(await listSystems(), summarize).values()];
  const sections = [...Map.groupBy(identical, (same) => same[0]?.flag)].flatMap(([flag, group]) => [
    `### \`--${flag}\``,
    group.map((same) => renderSystems(same, quoted, owners)).join('\n'),
  ]);
  return `${[INTRODUCTION, ...sections].join('\n\n')}\n`;
}

/** Renders systems that have the same modes. Modes with the same checks share a line. */
function renderSystems(
  same: readonly System[],
  quoted: Set<string>,
  owners: Map<string, System>,
): string {
  const system = same[0] as System;
  const checks = [...Map.groupBy(system.modes, summarizeChecks).values()].map(
    (modes) => `${nameModes(modes)}: ${describeChecks(modes[0] as Mode, quoted)}`,
  );
  const items = [...checks, ...describeCaveats(system, owners)];
  return [`- **${same.map(nameSystem).join(', ')}**`, ...items].join('\n  - ');
}

function nameModes(modes: readonly Mode[]): string {
  return modes.map(({ name }) => `\`${name}\``).join(', ');
}

function nameSystem({ flag, name }: System): string {
  return flag === 'address' ? `${name}://` : name;
}

function summarizeChecks(mode: Mode): string {
  return describeChecks(mode, new Set());
}

/** Omits the guarantees that are already in `quoted`, and adds the others to it. */
function describeChecks(mode: Mode, quoted: Set<string>): string {
  const checks = listChecks(mode).map((check) => {
    const promise = mode.documented?.[check];
    const text = `\`${check}\` (${promise})`;
    if (promise === undefined || quoted.has(text)) return `\`${check}\``;
    quoted.add(text);
    return text;
  });
  const { unconditional = [] } = mode;
  const hasExemption = unconditional.length > 0 && listCaveats(mode).length > 0;
  const exemption = hasExemption ? `; \`${unconditional.join('`, `')}\` has no caveat` : '';
  return checks.join(', ') + exemption;
}

/** Names the modes of a caveat only if some mode lacks it. `owners` has the system under which each text first appears. */
function describeCaveats(system: System, owners: Map<string, System>): string[] {
  const uses = system.modes.flatMap((mode) => listCaveats(mode).map((each) => ({ ...each, mode })));
  return [...Map.groupBy(uses, ({ condition, text }) => condition + text).values()].map((same) => {
    const { condition, text } = same[0] as Caveat;
    const modes = same.map(({ mode }) => mode);
    const scope = modes.length < system.modes.length ? ` in ${nameModes(modes)}` : '';
    const owner = owners.getOrInsertComputed(text, () => system);
    return `Caveat${scope}${condition}: ${owner === system ? text : `as for ${nameSystem(owner)}.`}`;
  });
}

function listCaveats({ caveat, workloadCaveats = {}, faultCaveats = {} }: Mode): Caveat[] {
  const byWorkload = Map.groupBy(Object.keys(workloadCaveats), (name) => workloadCaveats[name]);
  const byFault = Map.groupBy(Object.keys(faultCaveats), (fault) => faultCaveats[fault]);
  return [
    ...(caveat === undefined ? [] : [{ condition: '', text: caveat }]),
    ...[...byWorkload].map(([text = '', names]) => ({
      condition: ` with \`--workload ${names.join('` or `')}\``,
      text,
    })),
    ...[...byFault].map(([text = '', faults]) => ({
      condition: ` under \`${faults.join('`, `')}\``.replace(CRASH_FAULTS, 'crash faults'),
      text,
    })),
  ];
}
