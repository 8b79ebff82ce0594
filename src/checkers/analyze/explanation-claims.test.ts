/** Verifies the factual claims in explanations of linearizability violations against the whole history, by brute force. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { TEST_SEED, cases } from '../../base/cases.case.ts';
import type { Value } from '../../base/operation.ts';
import { type Random, random } from '../../base/random.ts';
import { testDirectory } from '../../history/directory.case.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { type Call, NEVER, isDefinite, isOk } from '../calls.ts';
import type { Model } from '../checker.ts';
import { interpretCalls } from '../interpretation.ts';
import { bruteForce } from '../linearizability/brute-force.ts';
import { builtInModel, kindOfModel } from '../models/models.ts';
import { callsByKey } from '../pair-calls.ts';
import * as histories from '../random-history.case.ts';
import type { Anomaly } from '../verdict.ts';
import { checkEvents } from './check-events.ts';
import { checkJob } from './check-job.ts';

const path = join(testDirectory(), 'history.jsonl');

interface Facts {
  readonly calls: readonly Call[];
  readonly initial: Value;
  readonly model: Model<unknown>;
  readonly isRegister: boolean;
  readonly marked: Call;
  /** The operations that the explanation names. */
  readonly cited: readonly Call[];
}

const show = (value: Value | undefined): string =>
  Array.isArray(value)
    ? `[${value.map(show).join(' ')}]`
    : JSON.stringify(value ?? 'nil').replace('"nil"', 'nil');

/** Returns the value that an operation found. */
function found({ invoke: { f, value }, end }: Call): Value | undefined {
  if (end?.type === 'fail') return end.observed;
  if (f === 'cas') return (value as Value[])[0];
  if (end?.type !== 'ok' || ['write', 'enqueue', 'push'].includes(f)) return undefined;
  if (f === 'add') return (end.result as number) - (value as number);
  if (f === 'delete') return end.result === 0 ? null : undefined;
  return f === 'getset' ? end.result : end.value;
}

/** Returns the value that an operation stores if it takes effect. */
function stored({ invoke: { f, value }, end }: Call): Value | undefined {
  if (['read', 'not', 'dequeue', 'pop', 'contains', 'remove'].includes(f)) return undefined;
  if (f === 'add' && end?.result !== undefined) return end.result;
  return f === 'cas' ? (value as Value[])[1] : value;
}

/** Returns whether two values are equal. On a key with an add, nil is equivalent to 0. */
function same(h: Facts, x: Value | undefined, y: Value | undefined): boolean {
  const zero = h.calls.some(({ invoke }) => invoke.f === 'add') ? 0 : null;
  return x !== undefined && y !== undefined && show(x ?? zero) === show(y ?? zero);
}

/** Returns the operations that may have changed the key to the value. */
function producers(h: Facts, value: Value | undefined): Call[] {
  return h.calls.filter(
    (call) =>
      call.end?.type !== 'fail' && same(h, stored(call), value) && !same(h, found(call), value),
  );
}

/** An add without a result, such as one that timed out, may have produced any number. */
function hasUnknownSum({ calls }: Facts): boolean {
  return calls.some(
    ({ invoke, end }) => invoke.f === 'add' && end?.type !== 'fail' && end?.result === undefined,
  );
}

/** Returns whether the key only ever grows, so that it holds no value twice. */
function isMonotonic({ calls }: Facts): boolean {
  return calls.every(
    (call) =>
      call.end?.type === 'fail' ||
      call.invoke.f === 'read' ||
      (call.invoke.f === 'add' && (call.invoke.value as number) > 0),
  );
}

const heldOnce = (h: Facts, value: Value | undefined): boolean =>
  producers(h, value).length + Number(same(h, h.initial, value)) <= 1 &&
  (!h.isRegister || !hasUnknownSum(h) || isMonotonic(h));

/** Returns whether the operations have an order if those that `isOptional` selects may also be left out. */
function hasOrder(
  calls: readonly Call[],
  model: Model<unknown>,
  isOptional: (call: Call) => boolean,
): boolean {
  const optional = calls.filter((call) => isDefinite(call) && isOptional(call));
  return Array.from({ length: 2 ** optional.length }, (_, mask) => mask).some((mask) =>
    bruteForce(
      calls.filter(
        (call) => !optional.includes(call) || (mask >> optional.indexOf(call)) % 2 === 1,
      ),
      model,
    ),
  );
}

/** Returns whether the history is linearizable up to the event of this rank, and then `more`. */
function holdsUntil(h: Facts, rank: number, more: readonly Call[] = []): boolean {
  const invoked = h.calls.filter(({ call }) => call <= rank);
  const isPending = (call: Call): boolean => call.ret > rank && !more.includes(call);
  return hasOrder([...invoked, ...more], h.model, isPending);
}

/** Returns whether a register can hold the value just before the marked operation completes. */
function canHold(h: Facts, value: Value): boolean {
  const { invoke, ret } = h.marked;
  const event = { ...invoke, f: 'read', value };
  const read: Call = { invoke: event, end: { ...event, type: 'ok' }, call: ret - 0.5, ret };
  return holdsUntil({ ...h, calls: h.calls.filter((call) => call !== h.marked) }, ret - 1, [read]);
}

/** Returns whether some value of a register at an event explains the later updates and the `cited` observations. */
function holdsFrom(h: Facts, event: number, cited: readonly Call[]): boolean {
  const isRead = ({ invoke, end }: Call): boolean => invoke.f === 'read' || end?.type === 'fail';
  const window = h.calls.filter(
    (call) =>
      (call.ret === NEVER || (call.end?.index as number) > event) &&
      (cited.includes(call) || !isRead(call)),
  );
  return [-7, null, ...h.calls.flatMap((call) => [found(call) ?? null, stored(call) ?? null])].some(
    (initial) =>
      hasOrder(
        window,
        builtInModel('register', h.calls, initial),
        ({ invoke }) => invoke.index < event,
      ),
  );
}

const VALUE = String.raw`(nil|-?\d+|\[.*?\]|".*?")`;

type Claim = (h: Facts, ops: [Call, Call, Call, Call], texts: [string, string]) => boolean;

/** In a pattern, `#` captures an operation and `$v` a value. */
const MARK_CLAIMS: Readonly<Record<string, Claim>> = {
  '^#(?! and #| completed| cannot be ordered|,|.* form a cycle| returned position|.* at position| observed)':
    (h, [x]) => x === h.marked,
  '^#.*(?:no order|Whatever)': (h, [x]) => x === h.marked,
  '^# and # both': (h, [x, y]) => x === h.marked || y === h.marked,
};

const CLAIMS: Readonly<Record<string, Claim>> = {
  ...MARK_CLAIMS,
  '#(?:, which)? returned $v': (_, [x], [v]) =>
    isOk(x) && [x.end?.value, x.end?.result].map(show).includes(v),
  '#(?:, which)? found $v instead': (_, [x], [v]) =>
    x.end?.type === 'fail' && show(x.end.observed) === v,
  '#(?:, which)? was acknowledged': (_, [x]) => isOk(x),
  '# replaced the value $v': (_, [x], [v]) => x.end?.type !== 'fail' && show(found(x)) === v,
  '^#.*, but that value was never written to this key': (h, [x]) =>
    producers(h, found(x)).length === 0 &&
    !same(h, h.initial, found(x)) &&
    (typeof found(x) !== 'number' || !hasUnknownSum(h)),
  '^#.*, but # failed, so it must not': (h, [x, y]) =>
    y.end?.type === 'fail' && producers(h, stored(y)).length === 0 && same(h, stored(y), found(x)),
  '^# and # both replaced the value $v, which the key held only once': (h, [x, y], [v]) =>
    [x, y].every(
      (call) =>
        call.end?.type !== 'fail' && same(h, found(call), JSON.parse(v.replace('nil', 'null'))),
    ) && heldOnce(h, found(x)),
  '^# and # both returned $v': (_, [x, y], [v]) =>
    [x, y].every(({ end }) => show(end?.result) === v),
  '^# and # both removed $v, which was inserted only once': (h, [x, y], [v]) =>
    [x, y].every((call) => show(found(call)) === v) &&
    h.calls.filter((call) => call.end?.type !== 'fail' && show(stored(call)) === v).length === 1,
  '^# and # form a cycle': (h, [x, y]) =>
    same(h, found(x), stored(y)) &&
    same(h, found(y), stored(x)) &&
    heldOnce(h, found(x)) &&
    heldOnce(h, found(y)),
  '^#.* However, #, the only operation that produces': (h, [x, y]) =>
    producers(h, found(x))[0] === y && heldOnce(h, found(x)) && !hasUnknownSum(h),
  '^#.* However, #, which produced': (h, [x, y]) => same(h, found(x), stored(y)),
  '^#.* produce[sd] the value $v': (_, [x], [v]) => show(found(x)) === v,
  '^#.* If the indeterminate # produced it earlier': (h, [x, y]) =>
    y.invoke.f === 'add' && !isDefinite(y) && y.call < x.ret && isMonotonic(h),
  '^#.* (?:However,|imply that) #.* did not begin until event $v, after the \\w+ had completed at event $v':
    (_, [x, y], [begin, end]) =>
      x.ret < y.call && `${y.invoke.index} ${x.end?.index}` === `${begin} ${end}`,
  '^#.* The values imply that #': (h, [x, y]) => !h.isRegister || leadsTo(h, y, x),
  '^#.* However, #, which replaced that value': (h, [x, y]) =>
    y.end?.type === 'ok' &&
    same(h, found(x), found(y)) &&
    !same(h, found(y), stored(y)) &&
    heldOnce(h, found(x)),
  '^#.* However, #, which .* must therefore come later': (h, [x, y]) =>
    !h.isRegister || leadsTo(h, x, y),
  '^#.* However, #[^#]* completed before it began': (_, [x, y]) => y.ret < x.call,
  '# completed before # began': (_, [x, y]) => x.ret < y.call,
  'However, #.*, and # completed before (?!#)': (_, [x, y]) => y.ret < x.call,
  '^#.*so the key could no longer be absent': (h, [x]) =>
    found(x) === null && producers(h, null).length === 0,
  '^#.*the value read was the initial one': (h, [x]) =>
    same(h, found(x), h.initial) && heldOnce(h, h.initial),
  '^#.*, and # completed before .*so the older value should': (h, [x, y]) =>
    heldOnce(h, found(x)) && (same(h, found(x), stored(y)) || leadsTo(h, y, x)),
  '^#.* cannot be ordered relative to #.* changed the value from $v to $v': (h, [, y], [from]) =>
    show(found(y)) === from && heldOnce(h, found(y)),
  '^#.* relative to #.* because # completed before it began': (h, [x, y, early]) =>
    early.ret < x.call &&
    same(h, found(y), early.end?.type === 'fail' ? found(early) : (stored(early) ?? found(early))),
  '^#.* relative to #.* which it had held from the start': (h, [, y]) =>
    same(h, found(y), h.initial),
  '^#.* relative to #.* no longer held $v, but # found that value': (h, [x, y, late], [to]) =>
    x.ret < late.call && show(found(late)) === to && leadsTo(h, y, late),
  '^#.* However, #, which found the newer value $v': (h, [x, y], [v]) =>
    show(found(y)) === v && leadsTo(h, x, y),
  '^#.* However, #, which (?:inserted|observed) the missing element $v': (_, [x, y], [v]) =>
    ![found(x)].flat().map(show).includes(v) && [y.end?.value].flat().map(show).includes(v),
  '^#.*the older value should': (_, [x]) => found(x) !== undefined,
  'linearizable until that operation completes': (h) =>
    holdsUntil(h, h.marked.ret - 1) && !holdsUntil(h, h.marked.ret),
  'there is no order in which': (h) => !bruteForce(h.calls, h.model),
  '^#.*the value read derives from the initial one': (h, [x]) => descendsFrom(h, h.initial, x),
  'every linearization up to that point leaves ([^.]*)': (h, _, [states]) =>
    !h.isRegister ||
    [null, ...h.calls.map(stored)].every(
      (value) =>
        value === undefined ||
        states
          .split(' or ')
          .some((text) => same(h, value, JSON.parse(text.replace('nil', 'null')))) ||
        !canHold(h, value),
    ),
  'Whatever the key held at event $v': (h, _, [start]) =>
    !h.isRegister || !holdsFrom(h, Number(start), h.cited),
  '^#.* requires $v earlier updates, but only $v had been invoked': (_, __, [needed, called]) =>
    Number(called) < Number(needed),
  '^#.* completed before it began, such as #': (_, [x, y]) => y.ret < x.call,
  'while $v was never dequeued': (h, _, [v]) =>
    h.calls.every((call) => !isOk(call) || call.invoke.f !== 'dequeue' || show(found(call)) !== v),
  '^# found the \\w+ empty, but $v was inserted before it began': (h, [x], [v]) =>
    h.calls.some((call) => isOk(call) && call.ret < x.call && show(stored(call)) === v),
  '^#.* However, # ran after # and before that pop': (_, [pop, second, first]) =>
    first.ret < second.call && second.ret < pop.call,
};

/** Returns whether a chain of values that the key held only once orders `x` before `y`. */
function leadsTo(h: Facts, x: Call, y: Call): boolean {
  return descendsFrom(h, x.end?.type === 'fail' ? found(x) : (stored(x) ?? found(x)), y);
}

function descendsFrom(h: Facts, start: Value | undefined, y: Call): boolean {
  let value = found(y);
  for (let step = 0; step <= h.calls.length && value !== undefined && heldOnce(h, value); step++) {
    if (same(h, value, start)) return true;
    const [writer] = producers(h, value);
    value = writer && found(writer);
  }
  return false;
}

const MENTION =
  /(?:failed cas from \S+|cas \S+ → \S+|[a-z]+(?: \d+| "\w*"| \[\[.*?\]\])?) by process \d+ on e(\d+)/g;

/** Returns the claims in an explanation, each with whether it is true. */
function verifyClaims(
  { why }: Anomaly,
  facts: Omit<Facts, 'cited'>,
): [pattern: string, isTrue: boolean][] {
  // The first event has no timestamp either, but is formatted as a time.
  const text = why
    .replace(/^The acknowledged .*? was lost\. /, '')
    .replaceAll(MENTION, '#$1#')
    .replaceAll('0.000 ms', 'event 0');
  const h = {
    ...facts,
    cited: facts.calls.filter(({ invoke }) => text.includes(`#${invoke.index}#`)),
  };
  const [opening = '', particular] = text.split(' In particular, ');
  return Object.entries(CLAIMS).flatMap(([pattern, claim]) => {
    const source = pattern
      .replaceAll('$v', VALUE)
      .replaceAll(/(?<!\^|\?!|\?! and )#|(?<!\[\^)(?<=\^)#/g, '(#\\d+#)');
    const parts =
      particular === undefined || pattern in MARK_CLAIMS ? [opening] : [opening, particular];
    return parts
      .flatMap((part) => [...part.matchAll(new RegExp(source, 'g'))])
      .map(([, ...groups]): [string, boolean] => {
        const ops = groups.flatMap((group) =>
          h.calls.filter(({ invoke }) => `#${invoke.index}#` === group),
        );
        const texts = groups.filter((group) => !group.startsWith('#'));
        return [pattern, claim(h, ops as Parameters<Claim>[1], texts as Parameters<Claim>[2])];
      });
  });
}

/** Adds a cas or getset that stores the value that it found, and a delete, to a register with unique values. */
function withNoOps(family: histories.Family): histories.Family {
  return {
    ...family,
    name: `${family.name}, with updates that change nothing`,
    op(r, n) {
      const value = r.between(1, n);
      const special = [
        { f: 'cas', key: 1, value: [value, value] },
        { f: 'cas', key: 1, value: [value, value] },
        { f: 'getset', key: 1, value },
        { f: 'delete', key: 1, value: null },
      ];
      return r.chance(1, 4) ? r.pick(special) : family.op(r, n);
    },
  };
}

/** Adds updates that store nil, 0 or the initial value to a counter, on which nil is equivalent to 0. */
function withResets(initial: Value): histories.Family {
  const counter = histories.counterFamily(1, initial);
  const register = histories.registerFamily(0, initial);
  const draw = (r: Random): Value => r.pick([null, 0, initial]);
  return {
    name: `${counter.name}, with resets`,
    initial,
    op(r, n) {
      const resets = [
        { f: 'getset', key: 1, value: draw(r) },
        { f: 'cas', key: 1, value: [draw(r), draw(r)] },
        { f: 'write', key: 1, value: draw(r) },
      ];
      if (n === 1) return { f: 'add', key: 1, value: 1 };
      return r.chance(1, 2) ? r.pick(resets) : counter.op(r, n);
    },
    apply: (state, op) => (op.f === 'add' ? counter : register).apply(state, op),
    randomOutcome(r, op, n) {
      if (op.f === 'getset') return { type: 'ok', value: op.value, result: draw(r) };
      return ['add', 'read'].includes(op.f)
        ? counter.randomOutcome(r, op, n)
        : { type: 'ok', value: op.value };
    },
  };
}

const FAMILIES = [
  ['cas-register', histories.registerFamily(0)],
  ['cas-register', histories.registerFamily(0, 0)],
  ['cas-register', histories.registerFamily(2)],
  ['cas-register', histories.registerFamily(5, 1)],
  ['cas-register', withNoOps(histories.registerFamily(0))],
  ['cas-register', histories.mixedFamily(null)],
  ...[null, 0, 1].map((initial) => ['cas-register', withResets(initial)] as const),
  ['cas-register', histories.counterFamily(1, null)],
  ['counter', histories.counterFamily(1, null, 7)],
  ['append-list', histories.listFamily(5)],
  ['queue', histories.queueFamily(true, 0, true)],
  ['queue', histories.queueFamily(true, 3)],
  ['unordered-queue', histories.queueFamily(false, 3, true)],
  ['stack', histories.stackFamily(0, true)],
  ['stack', histories.stackFamily(3)],
  ['set', histories.setFamily(false)],
  ['mutex', histories.mutexFamily()],
] as const;

/** Names each invocation in its `node`, so that an explanation identifies it, and hides some observed values. */
function prepareEvents(r: Random, events: readonly HistoryEvent[]): HistoryEvent[] {
  return events.map(({ observed, ...event }) => ({
    ...event,
    ...(observed !== undefined && r.chance(2, 3) && { observed }),
    ...(event.type === 'invoke' && { node: `e${event.index}` }),
    time: 0,
  }));
}

test.each(FAMILIES.map(([model, family]) => [family.name, model, family] as const))(
  'every claim is true: %s',
  async (_, name, family) => {
    const r = random(TEST_SEED);
    const { initial } = family;
    const falseClaims = new Map<string, string>();
    let verified = 0;
    for (let i = 0; i < cases(240, 60); i++) {
      const events = prepareEvents(r, histories.randomEvents(r, family, { operationsMax: 10 }));
      const header = { hermes: 1, model: name, initial };
      writeFileSync(path, [header, ...events].map((each) => `${JSON.stringify(each)}\n`).join(''));
      const request = {
        failedCas: r.pick(['ignore', 'ignore', 'observed'] as const),
        algorithm: r.pick(['auto', 'auto', 'auto', 'frontier', 'wgl'] as const),
        // The fast path then rereads only some operations, as it does for a very long key.
        ...(r.chance(1, 3) && { explainMax: 0 }),
      };
      const { calls } = interpretCalls(callsByKey(events)[0]?.calls ?? [], request);
      const kind = kindOfModel(name);
      const model = builtInModel(kind, kind === 'register' ? calls : [], initial);
      for (const check of name === 'cas-register' ? [checkJob, checkEvents] : [checkEvents]) {
        const { verdict } = await check({ path, request }, () => {});
        for (const anomaly of verdict.valid === false ? verdict.anomalies : []) {
          const marked = calls.find(
            ({ invoke }) => invoke.index === anomaly.operations.at(-1),
          ) as Call;
          const facts = { calls, initial, model, isRegister: name === 'cas-register', marked };
          for (const [pattern, isTrue] of verifyClaims(anomaly, facts)) {
            verified++;
            const story = calls.map(
              (c) =>
                `e${c.invoke.index}-${c.end?.index} ${c.invoke.f} ${show(c.invoke.value)} ${c.end?.type} ${show(c.end?.observed ?? c.end?.result ?? c.end?.value)}`,
            );
            const report = `${anomaly.why} Marked: e${marked.invoke.index}. ${check.name} ${JSON.stringify(request)} ${story.join('; ')}`;
            if (!isTrue && report.length < (falseClaims.get(pattern)?.length ?? Infinity))
              falseClaims.set(pattern, report);
          }
        }
      }
    }
    expect([...falseClaims].map((each) => each.join('\n')).join('\n\n')).toBe('');
    expect(verified).toBeGreaterThan(20);
  },
  120_000,
);
