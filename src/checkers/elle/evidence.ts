/** Anomalies as a verdict shows them: the transactions, the cycle edge by edge, and the reason in plain words. */
import { capital } from '../../base/figures.ts';
import type { Anomaly } from '../verdict.ts';
import type { Cycle } from './cycles.ts';
import type { Finding } from './findings.ts';
import type { Inference } from './inference.ts';
import { partsOf } from './models.ts';
import { explainStep } from './steps.ts';
import { NIL, OK, READ, type Txns, longestOf } from '../../history/columnar/txns.ts';
import { listText, plain, readText, shownTxns, valueText } from './txn-text.ts';
import { type KeyAssumption, type VersionStep, shownBefore } from './version-order.ts';

/** The anomaly for a cycle: its transactions, and each edge with a sentence. */
export function cycleAnomaly(inference: Inference, cycle: Cycle, type: string): Anomaly {
  const { txns } = inference;
  const ts = [...new Set(cycle.steps.map(({ from }) => from))];
  const name = (t: number): string => `T${ts.indexOf(t) + 1}`;
  const steps = cycle.steps.map((step) =>
    explainStep(inference, step, name(step.from), name(step.to)),
  );
  return {
    type,
    why: `${MEANS[partsOf(type)[0]] ?? ''}${steps.map(({ why }) => why).join(' ')} So each of them comes before itself.`,
    operations: ts.map((t) => txns.invoked[t] as number),
    detail: { cycle: steps, transactions: shownTxns(txns, ts) },
  };
}

const MEANS: Readonly<Record<string, string>> = {
  G0: 'A cycle of writes. ',
  G1c: 'A cycle of writes and reads of what was written. ',
  'G-single-item': 'A cycle with one transaction that saw an old version (read skew). ',
  'G-nonadjacent-item': 'A cycle in which no two transactions in a row saw old versions. ',
  'G2-item': 'A cycle in which transactions saw versions that others overwrote (write skew). ',
};

/** The anomaly for a finding that is not a cycle of transactions. */
export function findingAnomaly(inference: Inference, finding: Finding): Anomaly {
  if (finding.versions !== undefined) return versionsAnomaly(inference, finding);
  const { txns } = inference;
  const key = txns.keyNames[finding.key] as number | string;
  const shown = shownBy(txns, finding);
  const value = finding.value === NIL ? null : txns.nameOf(finding.value);
  return {
    type: finding.type,
    key,
    why: findingText(txns, { ...finding, txns: shown }, key, plain(value)),
    operations: shown.map((t) => txns.invoked[t] as number),
    detail: { value, transactions: shownTxns(txns, shown) },
  };
}

/** The transactions that show the finding, with a reader of the longest list where one contradicts that list. */
function shownBy(txns: Txns, { type, key, txns: those }: Finding): readonly number[] {
  if (type !== 'incompatible-order') return those;
  const { f, v, of, type: end } = txns;
  const { length } = longestOf(txns, key);
  const reader = of.find(
    (t, m) => f[m] === READ && txns.key[m] === key && v[m] === length && end[t] === OK,
  );
  return reader === undefined || those.includes(reader) ? those : [reader, ...those];
}

function findingText(
  txns: Txns,
  { type, key: k, txns: ts, micro, other }: Finding,
  key: number | string,
  value: string,
): string {
  const of = (t: number | undefined): string =>
    t === undefined ? 'a transaction' : `the transaction of event ${txns.invoked[t]}`;
  const [first, last] = [of(ts[0]), of(ts.at(-1))];
  const lists = txns.kind === 'list-append';
  switch (type) {
    case 'internal':
      return `${capital(last)} contradicts itself on key ${key}: ${microText(txns, other)}, then ${microText(txns, micro)}.`;
    case 'G1a':
      return `${capital(last)} saw ${value} in key ${key}, which ${first} had ${lists ? 'appended' : 'written'}; but that one failed: it did not happen.`;
    case 'G1b':
      return `${capital(last)} saw key ${key} in the middle of ${first}: ${value} was not the last thing that this one ${lists ? 'appended' : 'wrote'} there.`;
    case 'dirty-update':
      return `${capital(last)} appended ${value} to key ${key} on top of an element of ${first}, which failed: it did not happen.`;
    case 'lost-update':
      return `${capital(first)} and ${last} read the same version of key ${key}, and both wrote it: the update of one of them is lost.`;
    case 'duplicate-elements':
      return `${capital(last)} saw ${value} twice in key ${key}: ${microText(txns, micro)}.`;
    case 'incompatible-order': {
      const longest = `${listText(txns, longestOf(txns, k))}, as ${first === last ? 'it' : first} read it`;
      if (txns.f[micro] !== READ)
        return `${capital(last)} appended ${valueText(txns, other)} to key ${key} before ${value}; the longest list that was read of it shows ${value} without the other before it: ${longest}.`;
      return `${capital(last)} saw key ${key} as ${readText(txns, micro)}, which is no beginning of the longest list that was read of it: ${longest}.`;
    }
    case 'garbage-read':
      return `${capital(last)} saw ${value} in key ${key}, which nobody ever tried to write.`;
    case 'future-read':
      return `${capital(last)} saw ${value} in key ${key} before it wrote that itself.`;
    default:
      return `${capital(last)} shows ${type} on key ${key}.`;
  }
}

function microText(txns: Txns, m: number): string {
  if (m < 0) return 'nothing';
  const key = txns.keyNames[txns.key[m] as number];
  return txns.f[m] === READ
    ? `it read ${key} as ${readText(txns, m)}`
    : `it ${txns.kind === 'list-append' ? 'appended' : 'wrote'} ${valueText(txns, m)} to ${key}`;
}

/** The anomaly for a cycle of versions: step by step, with the transactions that show it. */
function versionsAnomaly(
  { txns, happened, versions: order }: Inference,
  { type, key: k, versions = [] }: Finding,
): Anomaly {
  const key = txns.keyNames[k] as number | string;
  const lists = txns.kind === 'list-append';
  const ts: number[] = [];
  const nameOf = (t: number): string => `T${ts.includes(t) ? ts.indexOf(t) + 1 : ts.push(t)}`;
  const steps = versions.map((u, i): VersionStep => {
    const v = versions[(i + 1) % versions.length] as number;
    const ends = { from: txns.nameOf(u), to: txns.nameOf(v) };
    if (u === NIL)
      return {
        ...ends,
        why: `Nothing was ${lists ? 'appended' : 'written'} before ${named(txns, v)}.`,
      };
    const shown = shownBefore(txns, happened, order?.assumed ?? [], { key: k, u, v });
    // Of a list, the first step comes from the list itself; the other one is what contradicts it.
    if (shown === undefined || (lists && i === 0))
      return { ...ends, why: `${named(txns, u)} stands before ${named(txns, v)} in the list.` };
    const [a, b, by] = shown;
    const why = versionText(by, [named(txns, u), named(txns, v)], [nameOf(a), nameOf(b)]);
    return { ...ends, why, by, events: [txns.invoked[a] as number, txns.invoked[b] as number] };
  });
  return {
    type,
    key,
    why: `The versions of key ${key} have no order that fits the assumption. ${steps.map(({ why }) => why).join(' ')} So each of them comes before itself.`,
    operations: ts.map((t) => txns.invoked[t] as number),
    detail: {
      value: txns.nameOf(versions[0] as number),
      versions: steps,
      transactions: shownTxns(txns, ts),
    },
  };
}

function versionText(
  by: KeyAssumption,
  [u, v]: readonly [string, string],
  [a, b]: readonly [string, string],
): string {
  if (by === 'wfr-keys') return `${a} read ${u} and then wrote ${v}.`;
  if (by === 'sequential-keys')
    return `${a} had ${u}, and later in the same process ${b} had ${v}.`;
  return `${a}, which had ${u}, had completed before ${b}, which had ${v}, was invoked.`;
}

function named(txns: Txns, version: number): string {
  if (version !== NIL) return plain(txns.nameOf(version));
  return txns.kind === 'list-append'
    ? 'nothing'
    : txns.seen === undefined
      ? 'nil'
      : 'the first value';
}
