/** Lists what every mode of every system promises, and generates the last section of `targets.md` from that list. */
import { readdirSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { Mode } from '../../src/base/mode.ts';
import { loadTarget, TARGETS } from '../../src/runner/setup/user-modules.ts';
import { loadUrlTarget } from '../../src/cluster/target/url-target.ts';
import { loadProtocol, PROTOCOL_NAMES } from '../../src/kv/protocols/protocols.ts';
import { BUILT_IN_TEMPLATES } from '../../targets/url/http/built-in.ts';
import { table } from './checks-page.ts';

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

/** Returns the checks that test the promises of a mode. */
export function listChecks({ promises, documented = {} }: Mode): string[] {
  return [...new Set([...promises, ...Object.keys(documented)])];
}

const HEADING = '## Promises\n';
const INTRODUCTION = `${HEADING}
<!-- npm run docs generates the rest of this page from the modes in targets/ and src/kv/protocols. -->

Each row lists the [checks](checkers.md) of a mode, with the vendor's promise in parentheses where it first appears.
A system's first mode is its default.
Consistency models apply to the transactional workloads, and \`kafka\`, \`total-queue\`, \`watch\`, \`long-fork\` and
\`list-after-write\` to their own. A [caveat](#caveats) marks where a check demands more than the vendor promises.
\`hermes fuzz\` prints it with the verdict, and \`hermes hunt\` avoids whatever has one.

For every check, \`targets/promises.test.ts\` breaks the promise in a valid recorded history and requires that check to reject it.`;

/** Most caveats name all of these faults, so the page lists them once. */
const CRASH_FAULTS =
  '`power`, `disk:lose-unsynced`, `disk:torn`, `kill`, `partition:restart`, `corrupt`, `disk:full`, `disk:eio`';

/** Returns the page of targets with its section on promises regenerated. */
export async function withPromises(page: string): Promise<string> {
  const [handwritten] = page.split(HEADING);
  return `${handwritten}${await renderPromises()}`;
}

async function renderPromises(): Promise<string> {
  const systems = await listSystems();
  const caveats = [...new Set(systems.flatMap(({ modes }) => modes.flatMap(listCaveats)))];
  const quoted = new Set<string>();
  const summarize = ({ modes }: System): string =>
    modes.map((mode) => mode.name + summarizeMode(mode, caveats)).join();
  const identical = [...Map.groupBy(systems, summarize).values()];
  const sections = [...Map.groupBy(identical, (same) => same[0]?.flag)].map(
    ([flag, group]) => `### \`--${flag}\`\n\n${renderSystems(group, caveats, quoted)}`,
  );
  const notes = caveats.map((text, i) => `${i + 1}. ${text.replace(CRASH_FAULTS, 'crash faults')}`);
  const legend = `The *crash faults* are ${CRASH_FAULTS}.`;
  return `${[INTRODUCTION, ...sections, '### Caveats', legend, notes.join('\n')].join('\n\n')}\n`;
}

/** Returns a table in which systems or modes with the same checks and caveats share a row. */
function renderSystems(
  groups: readonly (readonly System[])[],
  caveats: readonly string[],
  quoted: Set<string>,
): string {
  const rows = groups.flatMap((same) =>
    [...Map.groupBy(same[0]?.modes ?? [], (mode) => summarizeMode(mode, caveats)).values()].map(
      (modes, i) => [
        i === 0 ? same.map(nameSystem).join(', ') : '',
        modes.map(({ name }) => `\`${name}\``).join(', '),
        describeChecks(modes[0] as Mode, quoted),
        citeCaveats(modes[0] as Mode, caveats),
      ],
    ),
  );
  const columns = rows.some((row) => row[3] !== '') ? 4 : 3;
  const head = ['System', 'Mode', 'Checks', 'Caveats'].slice(0, columns);
  return table(
    head,
    rows.map((row) => row.slice(0, columns)),
  ).join('\n');
}

function nameSystem({ flag, name }: System): string {
  return `\`${name}${flag === 'address' ? '://' : ''}\``;
}

function summarizeMode(mode: Mode, caveats: readonly string[]): string {
  return describeChecks(mode, new Set()) + citeCaveats(mode, caveats);
}

/** Omits the promises that are already in `quoted`, and adds the others to it. */
function describeChecks(mode: Mode, quoted: Set<string>): string {
  const checks = listChecks(mode).map((check) => {
    const promise = mode.documented?.[check];
    const text = `\`${check}\` (${promise})`;
    if (promise === undefined || quoted.has(text)) return `\`${check}\``;
    quoted.add(text);
    return text;
  });
  return checks.join(', ');
}

function citeCaveats(mode: Mode, caveats: readonly string[]): string {
  const numbers = listCaveats(mode).map((text) => caveats.indexOf(text) + 1);
  const list = numbers.toSorted((a, b) => a - b).join(', ');
  const { unconditional = [] } = mode;
  if (list === '' || unconditional.length === 0) return list;
  return `${list}, except for \`${unconditional.join('`, `')}\``;
}

function listCaveats({ caveat, workloadCaveats = {}, faultCaveats = {} }: Mode): string[] {
  const byWorkload = Map.groupBy(Object.keys(workloadCaveats), (name) => workloadCaveats[name]);
  const byFault = Map.groupBy(Object.keys(faultCaveats), (fault) => faultCaveats[fault]);
  return [
    ...(caveat === undefined ? [] : [caveat]),
    ...[...byWorkload].map(
      ([text, names]) => `With \`--workload ${names.join('` or `')}\`: ${text}`,
    ),
    ...[...byFault].map(([text, faults]) => `Under \`${faults.join('`, `')}\`: ${text}`),
  ];
}
