/**
 * Checks sets with removals and whole-set reads by backtracking on one mutable set, whereas the frontier search copies
 * the set for every subset of the concurrent updates. Updates of different elements commute, so each is delayed until
 * it returns or an observation (a read or a `contains`) needs it. This search is incomplete and proves only validity.
 * If it fails, the frontier search tries to refute a projection onto the elements that could not be explained.
 */
import { firstWhere } from '../../base/first-where.ts';
import { IntList, minusOnes } from '../../base/int-list.ts';
import { indicesWhere, sortByKey } from '../../base/sort-indices.ts';
import type { Value } from '../../base/operation.ts';
import { type Call, NEVER, asIndeterminate } from '../calls.ts';
import { asList } from '../models/append-list.ts';
import { setModel } from '../models/set.ts';
import { type SearchResult, findCulprit, notApplicable } from './conflict.ts';
import { checkFrontier } from './frontier/check-frontier.ts';
import { modelTask } from './frontier/model-task.ts';
import { NONE, ValueIndex } from '../value-index.ts';
import { projectCall } from './parts.ts';
import { SetOperations } from './set-operations.ts';
import { selectCalls } from './split.ts';

/** The limits on the steps without progress, on the choices that can be revised, and on the reads in a projection. */
const MAX_STEPS = 50_000;
const MAX_CHOICES = 5000;
const MAX_READS = 500;

/** The operations to linearize next. An empty move places the due update just before the last one of its element. */
type Move = readonly number[];

/** The moves that have not been tried at some point of the search, and the state at that point. */
interface Choice {
  readonly moves: readonly Move[];
  readonly open: number[];
  readonly next: number;
  readonly depth: number;
}

export function searchSet(calls: readonly Call[], initial: Value): SearchResult {
  const elements = asList(initial);
  if (elements === undefined) return notApplicable('the initial value is not a list');
  const ops = new SetOperations(calls, elements);
  return ops.isReadable ? new SetSearch(ops).run() : notApplicable('a result is not a list');
}

class SetSearch {
  readonly #ops: SetOperations;
  /** For each operation: its position in the linearization or 0, and the time at which it takes effect. */
  readonly #position: Int32Array;
  readonly #time: Int32Array;
  /** For each update, the one that it replaced as the last of its element, which backtracking restores. */
  readonly #replaced: Int32Array;
  /** For each element: the last applied update, the latest time at which a move involved it, and its presence. */
  readonly #last: Int32Array;
  readonly #lastUse: Int32Array;
  readonly #isPresent: Uint8Array;
  /** The present elements in no particular order, and the position of each in that list. */
  readonly #members = new IntList();
  readonly #memberAt: Int32Array;
  readonly #trail: IntList;
  readonly #choices: Choice[] = [];
  /** The pending operations that are not linearized, in order of return. The first one is due. */
  #open: number[] = [];
  #next = 0;
  #steps = 0;
  /** The elements that could not be explained, and the index of the one at the furthest return that was reached. */
  readonly #suspects: number[] = [];
  #suspect = 0;
  #furthest = -1;

  constructor(ops: SetOperations) {
    this.#ops = ops;
    this.#position = new Int32Array(ops.n);
    this.#time = new Int32Array(ops.n);
    this.#replaced = new Int32Array(ops.n);
    this.#trail = new IntList(ops.n);
    this.#last = minusOnes(ops.ids.size);
    this.#lastUse = new Int32Array(ops.ids.size);
    this.#isPresent = new Uint8Array(ops.ids.size);
    this.#memberAt = new Int32Array(ops.ids.size);
    for (let id = 0; id < ops.initialSize; id++) this.#setLast(id, NONE);
  }

  run(): SearchResult {
    for (; this.#admit(); this.#steps++) {
      const moves = this.#listMoves(this.#open[0] as number);
      const viable = moves.length > 0 ? moves : this.#backtrack();
      if (viable === undefined) return this.#refute();
      this.#advance(viable);
    }
    const order = sortByKey(this.#trail.view(), this.#position);
    return { type: 'valid', order: order.map((op) => this.#ops.row[op] as number) };
  }

  #now(open = this.#open): number {
    return open.length === 0 ? NEVER : (this.#ops.ret[open[0] as number] as number);
  }

  /** Opens the operations that are invoked before the due one returns. Returns false if none is left. */
  #admit(): boolean {
    const { n, call, ret } = this.#ops;
    const open = this.#open;
    while (this.#next < n && (call[this.#next] as number) < this.#now()) {
      const op = this.#next++;
      if (ret[op] === NEVER) continue;
      let at = open.length;
      for (; at > 0 && (ret[open[at - 1] as number] as number) >= (ret[op] as number); at--)
        open[at] = open[at - 1] as number;
      open[at] = op;
    }
    return open.length > 0;
  }

  #setLast(id: number, update: number): void {
    const isMember = update === NONE ? id < this.#ops.initialSize : this.#ops.isMember(update);
    this.#last[id] = update;
    if (this.#isPresent[id] === Number(isMember)) return;
    this.#isPresent[id] = Number(isMember);
    const members = this.#members;
    if (isMember) this.#memberAt[id] = members.push(id);
    else {
      const moved = members.items[--members.length] as number;
      members.items[(this.#memberAt[moved] = this.#memberAt[id] as number)] = moved;
    }
  }

  /** Returns the elements whose presence contradicts an observation. */
  #differences(op: number): number[] {
    const ops = this.#ops;
    const id = ops.id[op] as number;
    if (id !== NONE) return this.#isPresent[id] === Number(ops.isMember(op)) ? [] : [id];
    const from = ops.start[op] as number;
    const to = ops.start[op + 1] as number;
    const changed: number[] = [];
    let surplus = this.#members.length;
    for (let i = from; i < to; i++) {
      const element = ops.seen.items[i] as number;
      if (i > from && element === ops.seen.items[i - 1]) continue;
      if (this.#isPresent[element] === 1) surplus--;
      else changed.push(element);
    }
    for (let i = 0; surplus > 0; i++) {
      const member = this.#members.items[i] as number;
      if (ops.has(op, member) === true) continue;
      changed.push(member);
      surplus--;
    }
    this.#steps += (to - from) >> 8;
    return changed;
  }

  /** Returns the pending updates that make an observation legal, followed by it, or undefined if one is missing. */
  #explain(op: number): Move | undefined {
    const ops = this.#ops;
    const lastUse = this.#lastUse;
    const move: number[] = [];
    let missing = NONE;
    for (const id of this.#differences(op)) {
      const update = this.#findUpdate(id, this.#isPresent[id] === 0);
      if (update !== undefined && (ops.call[update] as number) < this.#now()) move.push(update);
      else if (missing === NONE || (lastUse[id] as number) < (lastUse[missing] as number))
        missing = id;
    }
    // The element that has been unused for the longest is the least likely to be wrong because of a recent choice.
    if (missing !== NONE && op === this.#open[0]) this.#suspects.push(missing);
    move.push(op);
    return missing === NONE ? move : undefined;
  }

  /** The update that returns first is used first, because the others remain available for longer. */
  #findUpdate(id: number, isMember: boolean): number | undefined {
    const ops = this.#ops;
    const pending = this.#open.find((op) => ops.isUpdate(op) && ops.has(op, id) === isMember);
    if (pending !== undefined) return pending;
    const spare = ops.indeterminateUpdates(id, isMember);
    return spare[firstWhere(spare.length, (i) => this.#position[spare[i] as number] === 0)];
  }

  /** If concurrent updates of an element can take effect in either order, the next read suggests which comes last. */
  #isOverwritten(update: number): boolean {
    const ops = this.#ops;
    const { reads, call } = ops;
    const now = this.#now();
    const read = reads[firstWhere(reads.length, (i) => (call[reads[i] as number] as number) > now)];
    return read !== undefined && ops.has(read, ops.id[update] as number) !== ops.isMember(update);
  }

  /** Returns the moves that lead past the return of the due operation, most promising first. */
  #listMoves(due: number): Move[] {
    const ops = this.#ops;
    if (!ops.isUpdate(due)) return this.#withObservations(due, [due], [], false);
    const id = ops.id[due] as number;
    const isMember = ops.isMember(due);
    const isChange = this.#isPresent[id] !== Number(isMember);
    const last = this.#last[id] as number;
    const own: Move[] = [[due]];
    if (isChange && last !== NONE && (this.#time[last] as number) > (ops.call[due] as number))
      own.splice(this.#isOverwritten(due) ? 0 : 1, 0, []);
    const urgent = this.#open.filter((op) => !ops.isUpdate(op) && ops.has(op, id) === !isMember);
    if (urgent.length === 0) return own;
    return this.#withObservations(due, urgent, own, !isChange && this.#isOverwritten(due));
  }

  /** Combines the moves of the due update (`own`) with those of the observations, of which `urgent` cannot wait. */
  #withObservations(due: number, urgent: number[], own: Move[], isOwnFirst: boolean): Move[] {
    const ops = this.#ops;
    const moves: Move[] = [];
    for (const op of this.#open) {
      if (ops.isUpdate(op)) continue;
      const move = this.#explain(op);
      // An observation that is legal now loses nothing by being linearized now.
      if (move?.length === 1) return [move];
      if (move !== undefined) moves.push(move);
      else if (op === due) return [];
    }
    if (moves.length > 1) moves.sort((x, y) => x.length - y.length);
    const target = moves.find((move) => urgent.includes(move.at(-1) as number));
    if (target === undefined) return own;
    const first = moves.filter((move) =>
      move.every((op) => !ops.isUpdate(op) || target.includes(op)),
    );
    const others = moves.filter((move) => !first.includes(move));
    return isOwnFirst ? own.concat(first, others) : first.concat(own, others);
  }

  /** Makes the first of the moves, and records the others as a choice. */
  #advance(moves: readonly Move[]): void {
    const ops = this.#ops;
    const open = this.#open;
    const position = this.#position;
    const move = moves[0] as Move;
    const now = this.#now();
    if (moves.length > 1) {
      const depth = this.#trail.length;
      this.#choices.push({ moves: moves.slice(1), open: open.slice(), next: this.#next, depth });
      if (this.#choices.length > 2 * MAX_CHOICES) this.#choices.splice(0, MAX_CHOICES);
    }
    for (const op of move.length === 0 ? [open[0] as number] : move) {
      const id = ops.id[op] as number;
      position[op] = 2 * (this.#trail.push(op) + 1);
      this.#time[op] = now;
      if (id !== NONE) this.#lastUse[id] = Math.max(this.#lastUse[id] as number, now);
      if (!ops.isUpdate(op)) continue;
      const replaced = (this.#replaced[op] = this.#last[id] as number);
      if (move.length === 0) position[op] = (position[replaced] as number) - 1;
      else this.#setLast(id, op);
    }
    let remaining = 0;
    for (const op of open) if (position[op] === 0) open[remaining++] = op;
    while (open.length > remaining) open.pop();
  }

  /** Returns to the last relevant choice and returns its remaining moves, or undefined if the search gives up. */
  #backtrack(): readonly Move[] | undefined {
    const ops = this.#ops;
    if (this.#now() > this.#furthest) {
      this.#furthest = this.#now();
      this.#suspect = this.#suspects.length - 1;
      this.#steps = 0;
    }
    // Choices after the last use of the unexplained element cannot affect it.
    const used = this.#lastUse[this.#suspects.at(-1) as number] as number;
    const isDistant = used < (ops.call[this.#open[0] as number] as number);
    let choice = this.#choices.pop();
    while (choice && isDistant && this.#now(choice.open) > used) choice = this.#choices.pop();
    if (choice === undefined || this.#steps > MAX_STEPS) return undefined;
    while (this.#trail.length > choice.depth) {
      const op = this.#trail.items[--this.#trail.length] as number;
      const id = ops.id[op] as number;
      this.#position[op] = 0;
      if (ops.isUpdate(op) && this.#last[id] === op)
        this.#setLast(id, this.#replaced[op] as number);
    }
    this.#open = choice.open;
    this.#next = choice.next;
    return choice.moves;
  }

  /** Tries to refute the history up to the furthest return, projected onto more and more of the nearby suspects. */
  #refute(): SearchResult {
    const { n, calls, initial, ids, id, row, ret, reads } = this.#ops;
    const furthest = this.#furthest;
    const suspect = this.#suspect;
    const firstRead = reads.filter((op) => (ret[op] as number) <= furthest).at(-MAX_READS) ?? 0;
    const invoked = firstWhere(n, (op) => (this.#ops.call[op] as number) >= furthest);
    for (const radius of [0, 2, 8, 32]) {
      const kept = new Set(
        this.#suspects.slice(Math.max(0, suspect - radius), suspect + radius + 1),
      );
      const values = [...kept].map((element) => ids.valueAt(element));
      const parts = ValueIndex.of(values);
      const rows = indicesWhere(invoked, (op) =>
        id[op] === NONE ? op >= firstRead : kept.has(id[op] as number),
      ).map((op) => row[op] as number);
      const projection = selectCalls(calls, rows).map(
        (call) =>
          projectCall('set', call.ret > furthest ? asIndeterminate(call) : call, parts) as Call,
      );
      const model = setModel(initial.filter((element) => parts.has(element)));
      const limits = { steps: MAX_STEPS + 20 * rows.length };
      const { result } = checkFrontier(modelTask(projection, model), { limits });
      if (result.type !== 'invalid') continue;
      const op = rows[findCulprit(projection, result.conflict)] as number;
      return { type: 'invalid', conflict: { kind: 'exhausted', op, elements: values } };
    }
    return notApplicable('backtracking found neither a linearization nor a conflict');
  }
}
