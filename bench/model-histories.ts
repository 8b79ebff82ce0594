/** Generates an EDN history of a benchmark object, with ten clients that are never idle. */
import { random } from '../src/base/random.ts';
import { LineWriter } from './check-histories.ts';
import type { BenchObject, Request } from './model-objects.ts';

const CLIENTS = 10;

interface Pending {
  readonly request: Request;
  /** Set once the request has taken effect. */
  completion?: { readonly type: string; readonly value: string };
}

/** Writes one history. If `isFaulty` is set, one response near the end is incorrect. */
export function writeModelHistory(
  path: string,
  object: BenchObject,
  operations: number,
  isFaulty: boolean,
  seed = 'bench/models',
): void {
  const r = random(seed);
  const requests = object.create(r);
  const out = new LineWriter(path);
  const pending = new Map<number, Pending>();
  let left = operations;
  let index = 0;
  let isFaultDue = isFaulty;
  // Queues and logs spend their last 1,000 requests on draining, so the fault must come earlier.
  const faultFrom = Math.max(operations / 10, 1200);
  const emit = (client: number, type: string, f: string, value: string): void =>
    out.line(
      `{:process ${client}, :type :${type}, :f :${f}, :value ${value}, :time ${1000 * index}, :index ${index++}}`,
    );
  while (left > 0 || pending.size > 0) {
    const client = r.below(CLIENTS);
    const open = pending.get(client);
    // The last requests run alone, as final reads do.
    if (open === undefined && left > 0 && (left > 3 || pending.size === 0)) {
      const request = requests(client, --left);
      pending.set(client, { request });
      emit(client, 'invoke', request.f, request.value);
    } else if (open?.completion !== undefined) {
      emit(client, open.completion.type, open.request.f, open.completion.value);
      pending.delete(client);
    } else if (open !== undefined) {
      const faults = isFaultDue && left < faultFrom && open.request.canBeFaulty === true;
      isFaultDue &&= !faults;
      const value = open.request.apply(faults);
      open.completion = {
        type: value === undefined ? 'fail' : 'ok',
        value: value ?? open.request.value,
      };
    }
  }
  out.close();
}
