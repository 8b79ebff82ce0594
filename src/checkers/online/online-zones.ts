/**
 * The online variant of the zones algorithm (`zones.ts`). It keeps only the values that are in use or can still be
 * observed.
 *
 * *Within a block*: an earlier element of a chain of values must be invoked before any later element returns. An
 * invocation is therefore a violation if and only if a later element has already returned (the value is `passed`). A
 * return is a violation if and only if the chain leading to it does not start with a writer that has been invoked.
 *
 * *Between blocks*: P and Q conflict if and only if F(P) < S(Q) and F(Q) < S(P), where F is the earliest return and S
 * the latest invocation in a block. F is known once an operation in the block has returned, and S grows with each
 * invocation. The last of these four events is always an S, so conflicts arise at invocations. An invocation in P, once
 * F(P) is known, is a conflict if and only if another block with a known F has S > F(P). It suffices to track the two
 * largest S of different blocks.
 *
 * *Forgetting values*: a value can be forgotten if no open operation accesses it and any later access would be a
 * violation anyway. That holds if it is passed or if its block is *closed*, meaning that F(P) < S for another block
 * with a known F. A later read of a forgotten value finds no writer, which is also a violation. A forgotten value that
 * is written again counts as new, because no later read can refer to the old one. Indeterminate writers are kept until
 * their value is read.
 *
 * *Deferred reporting*: an apparent violation may be explained by a second writer of some value that is invoked while
 * an operation is open, in which case zones do not apply. This can also happen at a return, if the writer of the value
 * read was forgotten because of a read that is still open and may observe the second writer. A violation is therefore
 * reported only after all operations that were open at the time have returned.
 */
import { within } from '../../base/within.ts';
import { NEVER } from '../calls.ts';
import { CAS, READ, type RegisterOp, WRITE } from '../columns.ts';
import { type Following, type Online, type Plain, plainValue } from './online.ts';
import type { Followed } from './translated.ts';

type It = Followed<RegisterOp>;

/** The result when a value is written twice, in which case zones do not apply. */
const WRITTEN_TWICE: Following = { unfit: 'a value is written twice' };

/** A value that was written or read and may still be observed. */
interface Place {
  readonly value: Plain;
  /** The value's block. It is undefined while its writer is indeterminate and it has not been read. */
  block: Block | undefined;
  /**
   * `written` means that a writer has been invoked, and `indeterminate` is set if that writer may not have taken
   * effect.
   */
  written: boolean;
  perhaps: Perhaps | undefined;
  /** The number of open operations that read or write the value. */
  open: number;
  /**
   * Whether one of the open operations is indeterminate. It is known to have taken effect once a later element of the
   * chain returns.
   */
  held: boolean;
  /** Whether a later element of the chain has returned. */
  passed: boolean;
  /** The previous and next values in the chain. */
  before: Place | undefined;
  after: Place | undefined;
}

/** An indeterminate writer, with the value that it replaced, if any, and its invocation rank. */
interface Perhaps {
  readonly from: Plain | undefined;
  readonly call: number;
}

interface Block {
  /** The block that this one was merged into. */
  into: Block | undefined;
  /** Whether the block starts with a writer that has been invoked. */
  rooted: boolean;
  /** F, the earliest return (or `NEVER`), and S, the latest invocation. */
  first: number;
  last: number;
  closed: boolean;
  /** The last value in the block. */
  tail: Place;
}

export class OnlineZones implements Online<It> {
  readonly #places = new Map<Plain, Place>();
  /** The blocks that have a known F and are not closed, sorted by F. */
  #live: Block[] = [];
  /** The two blocks with the largest S among those with a known F. */
  #latest: Block | undefined;
  #second: Block | undefined;
  /** The number of open operations. */
  #open = 0;
  /** The rank of an apparent violation, and how many of the operations that were open at the time are still open. */
  #wrong: { readonly at: number; open: number } | undefined;

  constructor(initial: RegisterOp['a']) {
    const place = this.#place(plainValue(initial));
    place.written = true;
    const block = this.#newBlock(place);
    block.rooted = true;
    block.first = -1;
    this.#live.push(block);
    this.#latest = block;
  }

  called(it: It): Following {
    if (it.ret !== NEVER) this.#open++;
    if (this.#wrong !== undefined) return this.#writesAgain(it.op) ? WRITTEN_TWICE : 'fine';
    return this.#notTooSoon(this.#called(it), it.call);
  }

  returned(it: It): Following {
    this.#open--;
    if (this.#wrong === undefined) return this.#notTooSoon(this.#returned(it), it.ret);
    if (it.call <= this.#wrong.at) this.#wrong.open--;
    return this.#wrong.open === 0 ? 'violated' : 'fine';
  }

  /** Defers a violation at rank `at` until all currently open operations have returned. */
  #notTooSoon(following: Following, at: number): Following {
    if (following !== 'violated' || this.#open === 0) return following;
    this.#wrong = { at, open: this.#open };
    return 'fine';
  }

  #writesAgain({ f, a, b }: RegisterOp): boolean {
    if (f === READ) return false;
    const place = this.#place(plainValue(f === CAS ? b : a));
    const again = place.written;
    place.written = true;
    return again;
  }

  #called({ op, call, ret }: It): Following {
    const lost = ret === NEVER;
    const value = plainValue(op.a);
    switch (op.f) {
      case READ:
        return this.#look(this.#place(value), call);
      case WRITE:
        return lost ? this.#perhaps(value, undefined, call) : this.#write(this.#place(value), call);
      case CAS:
        if (lost) return this.#perhaps(plainValue(op.b), value, call);
        return this.#exchange(this.#place(value), this.#place(plainValue(op.b)), call);
      default:
        return { unfit: 'a failed cas only reveals which value was not present' };
    }
  }

  #returned({ op, ret }: It): Following {
    const place = this.#places.get(plainValue(op.a)) as Place;
    const at = op.f === CAS ? (this.#places.get(plainValue(op.b)) as Place) : place;
    const block = blockOf(at) as Block;
    if (!block.rooted) return 'violated';
    if (block.first === NEVER) this.#begin(block, ret);
    for (let p = at.before; p !== undefined && !p.passed; p = p.before) {
      p.passed = true;
      if (p.held) {
        p.held = false;
        p.open--;
      }
      this.#forget(p);
    }
    place.open--;
    if (at !== place) {
      at.open--;
      this.#forget(at);
    }
    this.#forget(place);
    return 'fine';
  }

  #look(place: Place, call: number): Following {
    place.open++;
    if (place.passed || !this.#happened(place)) return 'violated';
    return this.#use(place, call);
  }

  #write(place: Place, call: number): Following {
    if (place.written) return WRITTEN_TWICE;
    place.written = true;
    place.open++;
    const block = blockOf(place) ?? this.#newBlock(place);
    block.rooted = true;
    block.last = call;
    return 'fine';
  }

  #exchange(from: Place, made: Place, call: number): Following {
    if (made.written) return WRITTEN_TWICE;
    made.written = true;
    from.open++;
    made.open++;
    return this.#replace(from, made, call) ? this.#use(from, call) : 'violated';
  }

  /** Records an indeterminate writer, which matters only if its value is or already has been read. */
  #perhaps(value: Plain, from: Plain | undefined, call: number): Following {
    const made = this.#place(value);
    if (made.written) return WRITTEN_TWICE;
    made.written = true;
    made.perhaps = { from, call };
    if (made.block === undefined) return 'fine';
    return this.#include(made) ? this.#use(made, call) : 'violated';
  }

  /**
   * Records that the value was observed, so its writer has taken effect or will be invoked. Returns false if that is
   * impossible.
   */
  #happened(place: Place): boolean {
    if (place.block !== undefined) return true;
    this.#newBlock(place);
    return place.perhaps === undefined || this.#include(place);
  }

  /** Includes an indeterminate writer that must have taken effect. */
  #include(place: Place): boolean {
    const { from, call } = place.perhaps as Perhaps;
    place.perhaps = undefined;
    const block = blockOf(place) as Block;
    if (from !== undefined) {
      const replaced = this.#place(from);
      if (!this.#replace(replaced, place, call)) return false;
      replaced.held = true;
      replaced.open++;
      return true;
    }
    block.rooted = true;
    if (call > block.last) block.last = call;
    return true;
  }

  /** Appends the chain of values that starts with `written` to the one that ends with `from`. */
  #replace(from: Place, made: Place, call: number): boolean {
    if (from.passed || from.after !== undefined || !this.#happened(from)) return false;
    const front = blockOf(from) as Block;
    const back = blockOf(made) ?? this.#newBlock(made);
    if (front === back) return false;
    from.after = made;
    made.before = from;
    back.into = front;
    front.tail = back.tail;
    front.last = Math.max(front.last, back.last, call);
    return true;
  }

  /** Records an invocation on this value, which gives its block the largest S. */
  #use(place: Place, call: number): Following {
    const block = blockOf(place) as Block;
    block.last = call;
    if (block.first === NEVER) return 'fine';
    if (this.#lastOfOthers(block) > block.first) return 'violated';
    this.#rank(block);
    this.#close();
    return 'fine';
  }

  /** Records the first return in a block, which determines F. */
  #begin(block: Block, ret: number): void {
    block.first = ret;
    this.#live.push(block);
    this.#rank(block);
    this.#close();
  }

  #lastOfOthers(block: Block): number {
    const other = this.#latest === block ? this.#second : this.#latest;
    return other === undefined ? -2 : other.last;
  }

  #rank(block: Block): void {
    if (block === this.#latest) return;
    if (this.#latest === undefined || block.last > this.#latest.last) {
      this.#second = this.#latest;
      this.#latest = block;
    } else if (this.#second === undefined || block.last > this.#second.last) this.#second = block;
  }

  /**
   * Closes every block that can be closed. These are the ones with the smallest F, except possibly the one with the
   * largest S.
   */
  #close(): void {
    for (let i = 0; i < this.#live.length;) {
      const block = this.#live[i] as Block;
      if (this.#lastOfOthers(block) > block.first) {
        this.#live.splice(i, 1);
        block.closed = true;
        for (let p: Place | undefined = block.tail; p !== undefined;) {
          const { before } = p as Place;
          this.#forget(p);
          p = before;
        }
      } else if (block === this.#latest) i++;
      else return;
    }
  }

  #place(value: Plain): Place {
    return within(this.#places, value, () => ({
      value,
      block: undefined,
      written: false,
      perhaps: undefined,
      open: 0,
      held: false,
      passed: false,
      before: undefined,
      after: undefined,
    }));
  }

  #newBlock(place: Place): Block {
    return (place.block = {
      into: undefined,
      rooted: false,
      first: NEVER,
      last: -1,
      closed: false,
      tail: place,
    });
  }

  #forget(place: Place): void {
    if (place.open > 0 || !(place.passed || blockOf(place)?.closed === true)) return;
    this.#places.delete(place.value);
    if (place.after !== undefined) place.after.before = undefined;
  }
}

/** Returns the block of a value, following merges. */
function blockOf(place: Place): Block | undefined {
  let { block } = place;
  while (block?.into !== undefined) block = place.block = block.into;
  return block;
}
