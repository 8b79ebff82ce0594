/**
 * Records pipelined histories over a few keys, and checks them as one multi-key object whose linearization must also
 * respect the order of each connection.
 */
import { latin1Bytes, latin1Text } from '../../base/encodings.ts';
import { copySorted } from '../../base/json.ts';
import type { Outcome, Result, StringCommand } from '../../base/operation.ts';
import { DEFINITE } from '../../base/outcomes.ts';
import type { Random } from '../../base/random.ts';
import { checkHistory } from '../../checkers/check.ts';
import type { Model } from '../../checkers/checker.ts';
import type { HistoryEvent } from '../../history/event.ts';

/** Draws pipelines in which neighbours often have the same key and kind, so that they are merged. */
export function createPipelineGenerator(
  random: Random,
  keys: readonly string[],
  hasRmws = true,
): () => StringCommand[] {
  const kinds = ['get', 'get', 'set', 'set', ...(hasRmws ? ['add', 'getset'] : [])];
  let lastValue = 0;
  return () => {
    let f = random.pick(kinds);
    let key = random.pick(keys);
    return Array.from({ length: random.between(1, 5) }, (): StringCommand => {
      if (random.chance(1, 2)) f = random.pick(kinds);
      if (random.chance(2, 3)) key = random.pick(keys);
      if (f === 'get') return { f, key };
      if (f === 'add') return { f, key, delta: 1n };
      // The gap between two values leaves room for increments, so that every value stays unique.
      return { f: f as 'set' | 'getset', key, value: latin1Bytes(String((lastValue += 1000))) };
    });
  };
}

interface Call {
  readonly connection: number;
  readonly command: StringCommand;
  readonly invokedAt: number;
  completedAt: number;
  type: Outcome['type'];
  /** The number that the command returned, or 0 for an absent key. */
  returned: number;
}

export class PipelinedHistory {
  readonly calls: Call[] = [];
  #clock = 0;

  /** Records that a command was sent, and returns the function that records its result. */
  invoke(connection: number, command: StringCommand): (result: Result) => void {
    const call: Call = {
      connection,
      command,
      invokedAt: this.#clock++,
      completedAt: Infinity,
      type: command.f === 'get' ? 'fail' : 'info',
      returned: 0,
    };
    this.calls.push(call);
    return (result) => {
      call.completedAt = this.#clock++;
      if (result.type !== 'error') call.type = 'ok';
      else if (DEFINITE.has(result.code)) call.type = 'fail';
      if (result.type === 'integer') call.returned = Number(result.value);
      if (result.type === 'value') call.returned = toNumber(result.value);
      if (result.type === 'mismatch') call.returned = toNumber(result.observed);
    };
  }

  count(type: Outcome['type']): number {
    return this.calls.filter((call) => call.type === type).length;
  }

  /** Returns a description of the anomaly, or undefined if there is none. Throws if the checker cannot decide. */
  check(): string | undefined {
    const history = { header: { hermes: 1 }, events: this.#toEvents(), nemesis: [] } as const;
    const request = { checkers: ['linearizable'], independent: false, verdictOnly: true };
    const verdict = checkHistory(history, { ...request, model: createModel(this.calls) });
    if (verdict.valid === 'unknown') throw new Error(verdict.why);
    return verdict.valid ? this.#findSkippedUpdate() : verdict.anomalies[0]?.why;
  }

  /** A command that failed leaves no trace in a linearization, so the commands behind it are checked separately. */
  #findSkippedUpdate(): string | undefined {
    for (const [i, failed] of this.calls.entries()) {
      if (failed.type === 'ok' || failed.command.f === 'get') continue;
      const isBehind = ({ connection, invokedAt }: Call): boolean =>
        connection === failed.connection && invokedAt < failed.completedAt;
      if (this.calls.slice(i).some((call) => call.type === 'ok' && isBehind(call)))
        return `a command behind the failed ${failed.command.f} of ${failed.command.key} succeeded`;
    }
    return undefined;
  }

  /** Each call has its own process, because the calls of a connection overlap. Its value is its index. */
  #toEvents(): HistoryEvent[] {
    const timed = this.calls.flatMap(({ command, invokedAt, completedAt, type }, value) => {
      const event = { process: value, f: command.f.toUpperCase(), key: command.key, value };
      return [
        { ...event, type: 'invoke' as const, time: invokedAt },
        { ...event, type, time: Math.min(completedAt, this.#clock) },
      ];
    });
    return timed.toSorted((a, b) => a.time - b.time).map((event, index) => ({ ...event, index }));
  }
}

interface State {
  readonly values: Readonly<Record<string, number>>;
  /** The index of the last call that has taken effect, by connection. */
  readonly last: Readonly<Record<number, number>>;
}

/**
 * A call may take effect only after all earlier calls of its connection that did not fail, and only before all later ones.
 * Of the calls whose outcome is unknown, only a prefix may therefore take effect.
 */
function createModel(calls: readonly Call[]): Model<State> {
  const previous = calls.map(({ connection }, i) =>
    calls.findLastIndex(
      (call, j) => j < i && call.connection === connection && call.type !== 'fail',
    ),
  );
  // A read that is alone on its connection orders nothing, so the search need not branch on it.
  const byConnection = Map.groupBy(calls, ({ connection }) => connection);
  const isPure = calls.map(
    ({ command, connection }) => command.f === 'get' && byConnection.get(connection)?.length === 1,
  );
  return {
    name: 'ordered-connections',
    init: { values: {}, last: {} },
    key: ({ values, last }) => JSON.stringify([copySorted(values), last]),
    traits: (op) => ({ pure: isPure[op.value as number] === true }),
    step({ values, last }, op) {
      const index = op.value as number;
      const { connection, command, type, returned } = calls[index] as Call;
      const lastIndex = last[connection] ?? -1;
      if (lastIndex > index || lastIndex < (previous[index] as number)) return undefined;
      const before = values[command.key] ?? 0;
      const after = apply(command, before);
      const observed = command.f === 'delete' ? Number(before !== 0) : before;
      const expected = command.f === 'add' ? after : observed;
      if (type === 'ok' && command.f !== 'set' && returned !== expected) return undefined;
      if (isPure[index]) return { values, last };
      return {
        values: { ...values, [command.key]: after },
        last: { ...last, [connection]: index },
      };
    },
  };
}

function apply(command: StringCommand, value: number): number {
  if (command.f === 'add') return value + Number(command.delta);
  if (command.f === 'delete') return 0;
  if (command.f === 'cas' && toNumber(command.expected) !== value) return value;
  return 'value' in command ? toNumber(command.value) : value;
}

export function toNumber(value: Uint8Array | null): number {
  return value === null ? 0 : Number(latin1Text(value));
}
