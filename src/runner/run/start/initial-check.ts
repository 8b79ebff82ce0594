/**
 * Implements the initial check of the client: before the first fault, each operation runs alone on a fresh key. Without
 * concurrency or faults, a wrong response is more likely a bug in the client than in the system, so it must not become
 * an invalid verdict.
 *
 * The run's own checkers decide whether a response is wrong. The check therefore accepts whatever the run would accept,
 * such as a stale read in a mode that allows it.
 */
import type { NodeName, Op, OpName, Outcome, Value } from '../../../base/operation.ts';
import { isRejection, isResponse } from '../../../base/outcomes.ts';
import { redact } from '../../../base/secrets.ts';
import { checkHistory } from '../../../checkers/check.ts';
import { FIRST_FRESH_KEY, type Sender, sleep, withSession } from '../../clients/send.ts';
import type { HistoryHeader } from '../../../history/event.ts';
import { recordInMemory } from '../../../history/recorder.ts';
import { checkScript, type Step } from './check-scripts.ts';

export interface InitialCheckOptions {
  readonly system: Sender;
  readonly nodes: readonly NodeName[];
  readonly header: HistoryHeader;
  /** The operations that the workload uses. */
  readonly operations: readonly OpName[];
  /** How long the check as a whole retries operations that get no response. */
  readonly timeoutNs: number;
  readonly isCancelled: () => boolean;
}

export interface WrongResponse {
  readonly node: NodeName;
  /** The operations on the key, up to and including the one with the wrong response: `append 101`. */
  readonly steps: readonly string[];
  readonly expected: string;
  readonly actual: string;
}

export interface InitialCheck {
  readonly wrong?: WrongResponse;
  /** One sentence for each operation that could not be checked. */
  readonly notes: readonly string[];
}

interface Exchange {
  readonly step: Step;
  readonly outcome: Outcome;
}

const RETRY_NS = 100e6;

export async function initialCheck(options: InitialCheckOptions): Promise<InitialCheck> {
  const { system, nodes, header, operations, isCancelled } = options;
  const untilNs = system.nowNs() + options.timeoutNs;
  const notes: string[] = [];
  let key = FIRST_FRESH_KEY;
  let nodeIndex = 0;
  for (const f of operations) {
    while (!isCancelled()) {
      const node = nodes[nodeIndex % nodes.length] as NodeName;
      const script = checkScript(f, key++, header.model === 'list-append').filter((step) =>
        operations.includes(step.f),
      );
      const exchanges = await run(system, node, script);
      const wrongResponse = findWrongResponse(exchanges, node, header);
      if (wrongResponse !== undefined) return { wrong: wrongResponse, notes };
      const last = exchanges.at(-1);
      if (last === undefined || last.outcome.type === 'ok' || completes(last)) break;
      if (system.nowNs() > untilNs) {
        notes.push(`the initial check got no response to ${last.step.f} (${last.outcome.error})`);
        break;
      }
      // The operation may still take effect, so the next attempt uses another key. It also tries another node.
      nodeIndex += 1;
      await sleep(system, RETRY_NS);
    }
  }
  return { notes };
}

/** Runs the steps of a script in order, and stops at the first one that gets no response. */
async function run(system: Sender, node: NodeName, script: readonly Step[]): Promise<Exchange[]> {
  if (script.length === 0) return [];
  return withSession(system, node, async (send) => {
    const exchanges: Exchange[] = [];
    for (const step of script) {
      const { f, key, value } = step;
      const exchange = { step, outcome: await send({ f, key, value }) };
      exchanges.push(exchange);
      if (!completes(exchange)) break;
    }
    return exchanges;
  });
}

/**
 * Returns whether a step got a response. A client may report a failed compare-and-set in any way, so any rejection
 * completes a step that expects a mismatch.
 */
function completes({ step, outcome }: Exchange): boolean {
  return isResponse(step.f, outcome) || (step.expected === 'mismatch' && isRejection(outcome));
}

function findWrongResponse(
  exchanges: readonly Exchange[],
  node: NodeName,
  header: HistoryHeader,
): WrongResponse | undefined {
  const index = exchanges.findIndex((exchange) => completes(exchange) && !isExpected(exchange));
  const suspect = exchanges[index];
  if (suspect === undefined || passes(exchanges, node, header)) return undefined;
  const { expected } = suspect.step;
  return {
    node,
    steps: exchanges.slice(0, index + 1).map(({ step }) => formatOperation(step)),
    expected:
      expected === 'mismatch'
        ? "a thrown Definite('mismatch')"
        : (expected?.map(formatValue).join(' or ') ?? 'success'),
    actual: formatOutcome(suspect),
  };
}

export function isExpected({ step, outcome }: Exchange): boolean {
  const { expected } = step;
  if (outcome.type !== 'ok') return expected === 'mismatch';
  if (expected === 'mismatch') return false;
  const actual = formatValue(getReturnValue(step, outcome));
  return expected?.some((value) => formatValue(value) === actual) ?? true;
}

/** Returns whether the requests and responses of the initial check form a valid history under the run's checkers. */
function passes(exchanges: readonly Exchange[], node: NodeName, header: HistoryHeader): boolean {
  let clock = 0;
  const recorder = recordInMemory({ header, nowNs: () => ++clock });
  for (const { step, outcome } of exchanges) {
    const { f, key, value } = step;
    recorder.complete(recorder.invoke(0, { f, key, value }, node), outcome);
  }
  const verdict = checkHistory(recorder.history, { verdictOnly: true });
  if (verdict.valid !== 'unknown') return verdict.valid;
  return verdict.reason === 'nothing-to-check' || verdict.reason === 'skipped-check';
}

function getReturnValue({ f }: Op, outcome: Extract<Outcome, { type: 'ok' }>): Value | undefined {
  return f === 'read' || f === 'txn' ? outcome.value : outcome.result;
}

function formatOutcome({ step, outcome }: Exchange): string {
  if (outcome.type !== 'ok') return `the error "${outcome.error}"`;
  return step.expected === 'mismatch' ? 'success' : formatValue(getReturnValue(step, outcome));
}

function formatOperation({ f, value }: Op): string {
  return value === null ? f : `${f} ${formatValue(value)}`;
}

const MAX_VALUE_LENGTH = 100;

/** Formats a client's return value. A faulty client can return anything, including values that JSON cannot express. */
function formatValue(value: unknown): string {
  if (value === undefined) return 'no value';
  if (typeof value === 'bigint') return `${value}n`;
  if (typeof value === 'number') return String(value);
  const type = typeof value === 'object' ? value?.constructor?.name : undefined;
  if (type !== undefined && type !== 'Array' && type !== 'Object') return `a ${type} object`;
  try {
    return redact(JSON.stringify(value)).slice(0, MAX_VALUE_LENGTH);
  } catch {
    return 'a value that is not JSON';
  }
}
