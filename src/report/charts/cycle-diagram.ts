/**
 * Converts the evidence of a transactional anomaly into boxes (transactions, or versions of a key) and the arrows
 * between them.
 */
import type { ExplainedEdge, StepKind } from '../../checkers/elle/explain-edge.ts';
import type { ShownTxn } from '../../checkers/elle/txn-text.ts';
import type { VersionStep } from '../../checkers/elle/version-order.ts';
import type { Anomaly } from '../../checkers/verdict.ts';
import { truncate } from '../../base/truncate.ts';

export type ArrowKind = StepKind | 'version';

export interface Box {
  readonly name: string;
  /** The micro-operations, one per line. */
  readonly lines: readonly string[];
  /** The row's label, which names the process. */
  readonly row: string;
  /** The indices of the invocation and the completion. `to` is null if the transaction never completed. */
  readonly from: number;
  readonly to: number | null;
  readonly outcome: 'ok' | 'fail' | 'info';
}

/** An edge between two boxes, which are identified by index. */
export interface Arrow {
  readonly from: number;
  readonly to: number;
  readonly kind: ArrowKind;
  /** The label, such as `rw 3`. */
  readonly label: string;
  /** A sentence that explains the edge. */
  readonly why: string;
}

export interface CycleDiagram {
  readonly boxes: readonly Box[];
  readonly arrows: readonly Arrow[];
}

/** Builds the diagram. Returns undefined if the anomaly does not list its transactions with their micro-operations. */
export function buildCycleDiagram({ type, key, why, detail }: Anomaly): CycleDiagram | undefined {
  const versions = detail?.['versions'] as readonly VersionStep[] | undefined;
  if (versions !== undefined) return versionCycle(versions, key);
  const transactions = (detail?.['transactions'] ?? []) as readonly ShownTxn[];
  if (transactions.length === 0 || transactions[0]?.micros === undefined) return undefined;
  const steps = (detail?.['cycle'] ?? detail?.['steps']) as readonly ExplainedEdge[] | undefined;
  const indexOfEvent = (event: number): number => transactions.findIndex((t) => t.event === event);
  const arrows =
    steps?.map((step): Arrow => ({
      from: indexOfEvent(step.from),
      to: indexOfEvent(step.to),
      kind: step.kind,
      label: edgeLabel(step.kind, step.key),
      why: step.why,
    })) ?? impliedArrows(type, transactions.length - 1, { key: key ?? '', why });
  return {
    boxes: transactions.map(toBox),
    arrows: arrows.filter(({ from, to }) => from >= 0 && to >= 0 && from !== to),
  };
}

function edgeLabel(kind: string, key: number | string | undefined): string {
  return key === undefined ? kind : `${kind} ${truncate(String(key), 20)}`;
}

function toBox({ name, micros, process, event, completed, end }: ShownTxn): Box {
  return {
    name,
    lines: micros,
    row: `process ${process}`,
    from: event,
    to: completed,
    outcome: end,
  };
}

/** For anomalies that are not cycles, the edges from the first transaction to the last and back. */
const IMPLIED_EDGES: Readonly<Record<string, readonly [there: ArrowKind, back?: ArrowKind]>> = {
  G1a: ['wr'],
  G1b: ['wr'],
  'dirty-update': ['ww'],
  'lost-update': ['rw', 'rw'],
};

function impliedArrows(
  type: string,
  last: number,
  { key, why }: { key: number | string; why: string },
): Arrow[] {
  const [forward, back] = IMPLIED_EDGES[type] ?? [];
  const arrows: Arrow[] = [];
  if (forward !== undefined)
    arrows.push({ from: 0, to: last, kind: forward, label: edgeLabel(forward, key), why });
  if (back !== undefined)
    arrows.push({ from: last, to: 0, kind: back, label: edgeLabel(back, key), why });
  return arrows;
}

/** Builds the diagram of a cycle among a key's versions, with one box per version. */
function versionCycle(
  steps: readonly VersionStep[],
  key: number | string | undefined,
): CycleDiagram {
  return {
    boxes: steps.map(({ from }, i) => ({
      name: from === null ? 'nil' : JSON.stringify(from),
      lines: [],
      row: `key ${key}`,
      from: 2 * i,
      to: 2 * i + 1,
      outcome: 'ok',
    })),
    arrows: steps.map(({ by, why }, i) => ({
      from: i,
      to: (i + 1) % steps.length,
      kind: 'version',
      label: by?.replace('-keys', '') ?? 'initial',
      why,
    })),
  };
}
