/**
 * Classifies each element of a grow-only set by the rules of Jepsen's `set-full`. An element is known once its add is
 * acknowledged or a read returns it. It is stable if the last read to include it began after every read that omits it.
 * A known element is lost if a read that omits it began after all reads that include it. The read that began last
 * therefore decides.
 *
 * The `set-full` of `hermes check` cannot give Maelstrom's verdict. It also rejects an element that only one client's final
 * read lacks, that occurs twice, or whose add failed or had not begun, all of which Maelstrom accepts.
 */
import { quantile } from '../../base/quantile.ts';
import { jsonKey } from '../../cluster/wire/node-protocol/json.ts';
import { formatValue } from '../../cluster/wire/node-protocol/message.ts';
import type { TestEvent } from '../history.ts';
import { Seq, fromJson, keyword } from '../../history/formats/write-edn.ts';
import type { WorkloadResult, Problem } from './workload-result.ts';

interface Element {
  readonly value: unknown;
  readonly add: TestEvent;
  known?: TestEvent;
  /** `present` is the latest invocation of a read that included the element, and `absent` of a read that omitted it. */
  present?: TestEvent;
  absent?: TestEvent;
  /** The index of the most recently processed read that included the element. */
  seenBy: number;
}

type ElementOutcome = 'stable' | 'lost' | 'never-read';

interface ElementResult {
  readonly element: Element;
  readonly outcome: ElementOutcome;
  /** The time in ms from when the element was known until it was permanently present or permanently absent. */
  readonly latency: number | undefined;
}

const QUANTILES = [0, 0.5, 0.95, 0.99, 1];

/**
 * Checks a set history. `add` is the name of the add operation, and `field` is the request field that holds the
 * element.
 */
export function checkSet(
  history: readonly TestEvent[],
  add: string,
  field: string,
): WorkloadResult {
  const { elements, duplicates } = trackElements(history, add);
  const results = elements.map(classifyElement);
  const withOutcome = (outcome: ElementOutcome): ElementResult[] =>
    results.filter((each) => each.outcome === outcome);
  const stable = withOutcome('stable');
  // If every final read failed, the last successful read may be stale, and shows no loss.
  const finals = history.filter(({ f, final }) => f === 'read' && final === true);
  const isUnread = finals.length > 0 && finals.every(({ type }) => type !== 'ok');
  const unproved = isUnread ? withOutcome('lost') : [];
  const lost = isUnread ? [] : withOutcome('lost');
  const never = [...withOutcome('never-read'), ...unproved];
  const stale = stable.filter(({ latency = 0 }) => latency > 0);
  const worst = stale.toSorted((a, b) => (b.latency ?? 0) - (a.latency ?? 0)).slice(0, 8);
  const latencies = (group: readonly ElementResult[]): Map<number, number> | undefined =>
    group.length === 0 ? undefined : quantiles(group.map(({ latency = 0 }) => latency));
  const valid =
    lost.length > 0 ? false : stable.length === 0 || unproved.length > 0 ? 'unknown' : true;
  return {
    results: {
      'valid?': valid,
      'attempt-count': results.length,
      'stable-count': stable.length,
      'lost-count': lost.length,
      lost: sortedValues(lost),
      'never-read-count': never.length,
      'never-read': sortedValues(never),
      'stale-count': stale.length,
      stale: sortedValues(stale),
      'worst-stale': worst.map(describeStaleElement),
      'stable-latencies': latencies(stable),
      'lost-latencies': latencies(lost),
      'duplicated-count': 0,
      duplicated: {},
    },
    problems: lost.slice(0, 8).map((each) => describeLostElement(each, field)),
    remarks: [
      ...(unproved.length > 0 ? ['No final read succeeded, so a loss cannot be ruled out.'] : []),
      ...findLaggingNodes(history, elements),
      ...duplicates,
    ],
  };
}

function trackElements(
  history: readonly TestEvent[],
  add: string,
): { elements: Element[]; duplicates: string[] } {
  const elements = new Map<string, Element>();
  const duplicates: string[] = [];
  for (const event of history) {
    if (event.f === add && event.type === 'invoke')
      elements.set(jsonKey(event.value), { value: event.value, add: event, seenBy: -1 });
    else if (event.f === add && event.type === 'ok')
      (elements.get(jsonKey(event.value)) as Element).known ??= event;
    else if (event.f === 'read' && event.type === 'ok') {
      const invoke = history[event.of as number] as TestEvent;
      const items = (event.value ?? []) as readonly unknown[];
      for (const item of items) {
        const element = elements.get(jsonKey(item));
        if (element === undefined) continue;
        if (element.seenBy === event.index && duplicates.length === 0)
          duplicates.push(
            `${event.node} returned ${formatValue(item)} twice in one response. Maelstrom does not treat this as an error.`,
          );
        element.seenBy = event.index;
      }
      for (const element of elements.values())
        if (element.seenBy === event.index) {
          element.known ??= event;
          if ((element.present?.index ?? -1) < invoke.index) element.present = invoke;
        } else if ((element.absent?.index ?? -1) < invoke.index) element.absent = invoke;
    }
  }
  return { elements: [...elements.values()], duplicates };
}

function classifyElement(element: Element): ElementResult {
  const { known, present, absent } = element;
  const seen = present?.index ?? -1;
  const missed = absent?.index ?? -1;
  const since = (last: TestEvent | undefined): number =>
    Math.floor(Math.max(0, last === undefined ? 0 : last.time + 1 - (known?.time ?? 0)) / 1e6);
  if (present !== undefined && missed < seen)
    return { element, outcome: 'stable', latency: since(absent) };
  if (known !== undefined && seen < missed && known.index < missed)
    return { element, outcome: 'lost', latency: since(present) };
  return { element, outcome: 'never-read', latency: undefined };
}

function sortedValues(results: readonly ElementResult[]): Seq {
  const values = results.map(({ element }) => element.value);
  return new Seq(values.toSorted(byValue).map(fromJson));
}

function byValue(a: unknown, b: unknown): number {
  return typeof a === 'number' && typeof b === 'number' ? a - b : jsonKey(a) < jsonKey(b) ? -1 : 1;
}

/** Returns the latency at each quantile in `QUANTILES`, using Jepsen's rank rule. */
function quantiles(latencies: readonly number[]): Map<number, number> {
  const sorted = latencies.toSorted((a, b) => a - b);
  return new Map(QUANTILES.map((point) => [point, quantile(sorted, point) as number]));
}

function describeStaleElement({ element, outcome, latency }: ElementResult): object {
  const op = (event: TestEvent | undefined): object | null =>
    event === undefined
      ? null
      : {
          process: event.process,
          type: keyword(event.type),
          f: keyword(event.f),
          value: event.f === 'read' ? null : fromJson(event.value),
          index: event.index,
          time: event.time,
        };
  return {
    element: fromJson(element.value),
    outcome: keyword(outcome),
    'stable-latency': latency,
    'lost-latency': null,
    known: op(element.known),
    'last-absent': op(element.absent),
  };
}

function describeLostElement({ element }: ElementResult, field: string): Problem {
  const { value, add, known, present, absent } = element;
  const missed = absent as TestEvent;
  const how =
    known?.f === 'read' ? `was read from ${known.node}` : `was acknowledged by ${known?.node}`;
  const after = present === undefined ? 'no read ever returned it' : 'no later read returned it';
  return {
    kind: 'lost',
    why: `${formatValue(value)} is lost: it ${how} at ${seconds(known)}, but the read from ${missed.node} that began at ${seconds(missed)} did not return it, and ${after}.`,
    operations: [add.index, missed.index],
    about: (body) => jsonKey(body[field]) === jsonKey(value) || mentions(body, value),
  };
}

function seconds(event: TestEvent | undefined): string {
  return `${((event?.time ?? 0) / 1e9).toFixed(3)} s`;
}

/** Returns whether the value occurs anywhere in a message body. */
function mentions(body: object, value: unknown): boolean {
  const wanted = jsonKey(value);
  const within = (x: unknown, depth: number): boolean => {
    if (jsonKeyOfScalar(x) === wanted) return true;
    if (depth === 0 || typeof x !== 'object' || x === null) return false;
    return Object.values(x).some((each) => within(each, depth - 1));
  };
  return Object.entries(body).some(
    ([name, each]) => name !== 'msg_id' && name !== 'in_reply_to' && within(each, 4),
  );
}

function jsonKeyOfScalar(x: unknown): string | undefined {
  return typeof x === 'object' && x !== null ? undefined : jsonKey(x);
}

/**
 * Reports nodes whose final read omits stable elements. Maelstrom allows this if the read that began last was on
 * another node.
 */
function findLaggingNodes(history: readonly TestEvent[], elements: readonly Element[]): string[] {
  // Each client makes one final read, and several clients may share a node.
  const finals = history.filter(
    ({ final, f, type }) => final === true && f === 'read' && type === 'ok',
  );
  const known = elements.filter(
    (each) => each.known !== undefined && classifyElement(each).outcome === 'stable',
  );
  const lacking = finals.flatMap(({ node = '', value: elements }) => {
    const has = new Set(((elements ?? []) as readonly unknown[]).map(jsonKey));
    const missing = known.filter(({ value }) => !has.has(jsonKey(value)));
    return missing.length === 0
      ? []
      : [{ node, what: listBriefly(missing.map(({ value }) => formatValue(value))) }];
  });
  // Nodes on the same side of a partition are missing the same elements.
  return [...Map.groupBy(lacking, ({ what }) => what)].slice(0, 3).map(([what, nodes]) => {
    const names = [...new Set(nodes.map(({ node }) => node))];
    return `${listBriefly(names)} ${names.length === 1 ? 'is' : 'are'} missing ${what} at the end. Maelstrom accepts this because it considers only the read that began last, but hermes check reports a loss.`;
  });
}

function listBriefly(names: readonly string[]): string {
  const more = names.length > 5 ? ` and ${names.length - 5} more` : '';
  return `${names.slice(0, 5).join(', ')}${more}`;
}
