/** Converts the flags of `maelstrom test`, which match Maelstrom's, into test options. */
import { readFileSync } from 'node:fs';
import { UserError } from '../base/user-error.ts';
import { nearest } from '../base/nearest.ts';
import { MODEL_NAMES, explainUnsupportedModel } from '../checkers/elle/models.ts';
import type { Latency } from './network/network.ts';
import { NEMESES, type NemesisKind, type TestOptions } from './test-options.ts';

export interface TestFlags {
  readonly workload: string;
  readonly bin: string;
  readonly 'node-count'?: number | undefined;
  readonly node?: readonly string[] | undefined;
  readonly nodes?: string | undefined;
  readonly 'nodes-file'?: string | undefined;
  readonly concurrency: string;
  readonly 'time-limit': number;
  readonly rate: string;
  readonly nemesis: readonly string[];
  readonly 'nemesis-interval': string;
  readonly latency: number;
  readonly 'latency-dist': Latency['distribution'];
  readonly availability?: string | undefined;
  readonly topology: string;
  readonly 'consistency-models': readonly string[];
  readonly 'key-count': number;
  readonly 'max-txn-length': number;
  readonly 'max-writes-per-key': number;
  readonly seed?: string | undefined;
}

export interface ResolvedTest {
  readonly options: TestOptions;
  /** Notes about arguments that were adjusted or may have been mistyped. */
  readonly notes: readonly string[];
}

/**
 * Builds the options. `args` are the non-flag arguments, which are passed to the node. Throws a `UserError` on an
 * invalid flag.
 */
export function testOptions(flags: TestFlags, args: readonly string[]): ResolvedTest {
  const nodes = resolveNodes(flags);
  const { concurrency, notes } = parseConcurrency(flags, nodes.length);
  const options = {
    workload: flags.workload,
    bin: flags.bin,
    args,
    nodes,
    concurrency,
    timeLimitS: flags['time-limit'],
    rate: parseNumber('--rate', flags.rate, 0),
    nemesis: splitLists(flags.nemesis).map(parseNemesis),
    nemesisIntervalS: parseNumber('--nemesis-interval', flags['nemesis-interval'], 0.001),
    latency: { mean: flags.latency, distribution: flags['latency-dist'] },
    availability: parseAvailability(flags.availability),
    topology: flags.topology,
    consistencyModels: splitLists(flags['consistency-models']).map(parseModel),
    keyCount: flags['key-count'],
    maxTxnLength: flags['max-txn-length'],
    maxWritesPerKey: flags['max-writes-per-key'],
    seed: flags.seed ?? String(Math.floor(Math.random() * 1e9)),
  };
  return { options, notes: [...notes, ...args.flatMap(warnAboutDash)] };
}

/** Warns about a flag whose `--` was turned into a dash, as happens when it is copied from a web page. */
function warnAboutDash(word: string): string[] {
  const [, name] = /^[-–—−]*[–—−][-–—−]*(\w.*)/.exec(word) ?? [];
  if (name === undefined) return [];
  return [
    `${word} starts with a typographic dash, so it is passed to the node as an argument. Did you mean --${name}?`,
  ];
}

/** Flattens repeated, comma-separated flag values. */
function splitLists(texts: readonly string[]): string[] {
  return texts.flatMap((text) => text.split(',')).flatMap((text) => text.trim() || []);
}

function resolveNodes(flags: TestFlags): string[] {
  const count = flags['node-count'];
  if (count !== undefined) return Array.from({ length: count }, (_, i) => `n${i}`);
  const file = flags['nodes-file'];
  const read = file === undefined ? [] : readFileSync(file, 'utf8').split(/\s+/).filter(Boolean);
  const named = [...(flags.node ?? []), ...splitLists([flags.nodes ?? '']), ...read];
  if (named.length === 0) return ['n1', 'n2', 'n3', 'n4', 'n5'];
  const reserved = named.find((name) => name.startsWith('c'));
  if (reserved !== undefined)
    throw new UserError(
      `Invalid node name "${reserved}".`,
      'Names that begin with c are reserved for clients.',
    );
  return [...new Set(named)];
}

/** Parses a concurrency such as `4`, or `2n` for twice the number of nodes. */
function parseConcurrency(
  { concurrency: text, workload }: TestFlags,
  nodes: number,
): { concurrency: number; notes: string[] } {
  const [, digits = '', each] = /^(\d+)(n?)$/.exec(text) ?? [];
  const requested = Number(digits) * (each === 'n' ? nodes : 1);
  if (requested < 1)
    throw new UserError(
      `Invalid --concurrency "${text}".`,
      'Expected a number of clients, or 2n for two clients per node.',
    );
  const group = 2 * nodes;
  if (workload !== 'lin-kv' || requested % group === 0)
    return { concurrency: requested, notes: [] };
  const concurrency = Math.ceil(requested / group) * group;
  const why = `lin-kv needs a multiple of ${group} clients (2n), so it uses ${concurrency} instead of ${requested}.`;
  return { concurrency, notes: [why] };
}

function parseNumber(flag: string, text: string, min: number): number {
  const x = Number(text);
  if (text.trim() !== '' && x >= min && Number.isFinite(x)) return x;
  throw new UserError(
    `Invalid ${flag} "${text}": expected a ${min === 0 ? 'non-negative' : 'positive'} number.`,
  );
}

function parseAvailability(text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  const share = text === 'total' ? 1 : Number(text);
  if (text !== '' && share >= 0 && share <= 1) return share;
  throw new UserError(
    `Invalid --availability "${text}".`,
    'Expected total or a number from 0 to 1.',
  );
}

function parseNemesis(name: string): NemesisKind {
  const found = NEMESES.find((kind) => kind === name);
  if (found !== undefined) return found;
  throw new UserError(`Unknown --nemesis "${name}".`, `Expected one of: ${NEMESES.join(', ')}.`);
}

function parseModel(name: string): string {
  const why = explainUnsupportedModel(name);
  if (why === undefined) return name;
  const suggestion = nearest(name, MODEL_NAMES);
  throw new UserError(
    why,
    suggestion === undefined ? MODEL_NAMES.join(', ') : `Did you mean ${suggestion}?`,
  );
}
