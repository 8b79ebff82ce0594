/**
 * Converts a register history into a task for the frontier search, with value IDs as states. Indeterminate operations
 * whose value is never read or compared are dropped. That can leave other values unobserved, so the step repeats until
 * it reaches a fixed point.
 */
import { NEVER } from '../../calls.ts';
import { CAS, type Columns, FAILED_CAS, READ, WRITE, withColumns } from '../../columns.ts';
import { RegisterTransitions } from './register-transitions.ts';
import { type Task, hasIndeterminate } from './task.ts';

export function registerTask(columns: Columns): Task {
  const kept = dropUnobserved(columns);
  const { n, call, ret, row } = kept;
  return { n, call, ret, row, ...numberKinds(kept) };
}

/** Operations whose numeric encoding is below this limit are looked up in an array, and the others in a map. */
const TABLE_MAX = 1 << 12;
/** A scratch lookup table that is shared by all keys, one at a time. It is reset to zeros after each use. */
const SCRATCH_TABLE = new Int16Array(TABLE_MAX);

class KindNumbers {
  readonly #size: number;
  readonly #small: boolean;
  readonly #map = new Map<number, number>();
  readonly #codes: number[] = [];

  /** `size` is the number of distinct register values. */
  constructor(size: number) {
    this.#size = size;
    this.#small = 4 * size * size <= TABLE_MAX;
  }

  of(f: number, a: number, b: number): number {
    const code = (a * this.#size + b) * 4 + f;
    const existing = (this.#small ? SCRATCH_TABLE[code] : this.#map.get(code)) ?? 0;
    if (existing !== 0) return existing - 1;
    const kindCount = this.#codes.push(code);
    if (this.#small) SCRATCH_TABLE[code] = kindCount;
    else this.#map.set(code, kindCount);
    return kindCount - 1;
  }

  /** Clears the shared lookup table so that the next key can use it. */
  close(): void {
    if (this.#small) for (const code of this.#codes) SCRATCH_TABLE[code] = 0;
  }
}

function numberKinds({
  n,
  f,
  operand,
  newValue,
  call,
  ret,
  size,
}: Columns): Pick<Task, 'kind' | 'moves'> {
  const kindNumbers = new KindNumbers(size);
  const kind = new Int32Array(n);
  const firstOfKind: number[] = [];
  const lastUse = new Int32Array(size + 1).fill(-1);
  let hasNegation = false;
  for (let i = 0; i < n; i++) {
    const valueId = operand[i] as number;
    const op = f[i] as number;
    const kindId = kindNumbers.of(op, valueId, op === CAS ? (newValue[i] as number) : 0);
    if (kindId === firstOfKind.length) firstOfKind.push(i);
    kind[i] = kindId;
    if (op === FAILED_CAS) hasNegation = true;
    if (op === WRITE) continue;
    const useTime = ret[i] === NEVER ? NEVER : (call[i] as number);
    if (useTime > (lastUse[valueId] as number)) lastUse[valueId] = useTime;
  }
  kindNumbers.close();
  const moves = new RegisterTransitions(firstOfKind.length, lastUse, hasNegation ? -1 : size);
  for (let kindId = 0; kindId < firstOfKind.length; kindId++) {
    const i = firstOfKind[kindId] as number;
    moves.set(kindId, f[i] as number, operand[i] as number, newValue[i] as number);
  }
  return { kind, moves };
}

/**
 * Drops indeterminate writers of values that are never observed. Nothing is dropped if a failed cas asserts which value
 * was *not* present.
 */
function dropUnobserved(c: Columns): Columns {
  if (!hasIndeterminate(c)) return c;
  const observers = new Int32Array(c.size);
  for (let i = 0; i < c.n; i++) {
    if (c.f[i] === FAILED_CAS) return c;
    if (c.f[i] !== WRITE)
      observers[c.operand[i] as number] = (observers[c.operand[i] as number] as number) + 1;
  }
  const isDropped = new Uint8Array(c.n);
  let dropped = 0;
  for (let changed = true; changed;) {
    changed = false;
    for (let i = 0; i < c.n; i++) {
      if (c.ret[i] !== NEVER || isDropped[i] === 1) continue;
      const written = (c.f[i] === CAS ? c.newValue[i] : c.operand[i]) as number;
      if (c.f[i] !== READ && observers[written] !== 0) continue;
      isDropped[i] = 1;
      dropped++;
      if (c.f[i] === WRITE) continue;
      observers[c.operand[i] as number] = (observers[c.operand[i] as number] as number) - 1;
      changed = true;
    }
  }
  if (dropped === 0) return c;
  const keep = <T extends Uint8Array | Int32Array>(column: T): T =>
    column.filter((_, i) => isDropped[i] === 0) as T;
  return withColumns(c, {
    n: c.n - dropped,
    f: keep(c.f),
    operand: keep(c.operand),
    newValue: keep(c.newValue),
    call: keep(c.call),
    ret: keep(c.ret),
    row: keep(c.row),
  });
}
