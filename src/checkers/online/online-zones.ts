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
import { getOrCreate } from '../../base/get-or-create.ts';
import { NEVER } from '../calls.ts';
import { CAS, READ, type RegisterOp, WRITE } from '../columns.ts';
import {
  type OnlineStatus,
  type ObjectChecker,
  type ValueKey,
  toValueKey,
} from './object-checker.ts';
import type { TrackedOp } from './translating-checker.ts';

type TrackedRegisterOp = TrackedOp<RegisterOp>;

/** The status that is reported when a value is written twice, in which case the zones algorithm does not apply. */
const WRITTEN_TWICE: OnlineStatus = { unsupported: 'a value is written twice' };

/** A value that was written or read and may still be observed. */
interface ValueNode {
  readonly value: ValueKey;
  /**
   * The block, or chain of values, that this value belongs to. It is undefined while the value's writer is
   * indeterminate and no operation has read the value.
   */
  block: Block | undefined;
  /**
   * `written` means that a writer has been invoked, and `indeterminate` is set if that writer may not have taken
   * effect.
   */
  written: boolean;
  indeterminate: IndeterminateWriter | undefined;
  /** The number of open operations that read or write the value. */
  open: number;
  /**
   * Whether `open` counts an indeterminate read-modify-write that replaced this value. That operation is treated as
   * open until an operation on a later value in the chain returns.
   */
  held: boolean;
  /** Whether an operation on a later value in the chain has returned, which proves that this value was overwritten. */
  passed: boolean;
  /** The previous and next values in the chain of read-modify-writes. */
  before: ValueNode | undefined;
  after: ValueNode | undefined;
}

/** An indeterminate writer, with the value that it replaced, if any, and the event index of its invocation. */
interface IndeterminateWriter {
  readonly from: ValueKey | undefined;
  readonly call: number;
}

interface Block {
  /** The block that this block was merged into, if a read-modify-write has joined their chains of values. */
  into: Block | undefined;
  /** Whether the write that starts this chain of values has been invoked. */
  rooted: boolean;
  /** The earliest return (or `NEVER`) and the latest invocation among the block's operations. */
  first: number;
  last: number;
  closed: boolean;
  /** The last value in the block's chain of read-modify-writes. */
  tail: ValueNode;
}

export class OnlineZones implements ObjectChecker<TrackedRegisterOp> {
  readonly #nodes = new Map<ValueKey, ValueNode>();
  /**
   * The blocks (chains of values) in which an operation has returned and that can still be observed, sorted by their
   * earliest return.
   */
  #live: Block[] = [];
  /** The two blocks (chains of values) with the latest invocations, among those in which an operation has returned. */
  #latest: Block | undefined;
  #second: Block | undefined;
  /** The number of open operations. */
  #open = 0;
  /**
   * The event index of an apparent violation, and how many of the operations that were open at the time are still open.
   */
  #suspected: { readonly at: number; open: number } | undefined;

  constructor(initial: RegisterOp['operand']) {
    const node = this.#nodeFor(toValueKey(initial));
    node.written = true;
    const block = this.#newBlock(node);
    block.rooted = true;
    block.first = -1;
    this.#live.push(block);
    this.#latest = block;
  }

  called(operation: TrackedRegisterOp): OnlineStatus {
    if (operation.ret !== NEVER) this.#open++;
    if (this.#suspected !== undefined)
      return this.#writesAgain(operation.op) ? WRITTEN_TWICE : 'fine';
    return this.#deferViolation(this.#called(operation), operation.call);
  }

  returned(operation: TrackedRegisterOp): OnlineStatus {
    this.#open--;
    if (this.#suspected === undefined)
      return this.#deferViolation(this.#returned(operation), operation.ret);
    if (operation.call <= this.#suspected.at) this.#suspected.open--;
    return this.#suspected.open === 0 ? 'violated' : 'fine';
  }

  /** Defers a violation at event index `at` until all currently open operations have returned. */
  #deferViolation(status: OnlineStatus, at: number): OnlineStatus {
    if (status !== 'violated' || this.#open === 0) return status;
    this.#suspected = { at, open: this.#open };
    return 'fine';
  }

  #writesAgain({ f, operand, newValue }: RegisterOp): boolean {
    if (f === READ) return false;
    const node = this.#nodeFor(toValueKey(f === CAS ? newValue : operand));
    const wasWritten = node.written;
    node.written = true;
    return wasWritten;
  }

  #called({ op, call, ret }: TrackedRegisterOp): OnlineStatus {
    const isIndeterminate = ret === NEVER;
    const value = toValueKey(op.operand);
    switch (op.f) {
      case READ:
        return this.#read(this.#nodeFor(value), call);
      case WRITE:
        return isIndeterminate
          ? this.#addIndeterminate(value, undefined, call)
          : this.#write(this.#nodeFor(value), call);
      case CAS:
        if (isIndeterminate) return this.#addIndeterminate(toValueKey(op.newValue), value, call);
        return this.#exchange(this.#nodeFor(value), this.#nodeFor(toValueKey(op.newValue)), call);
      default:
        return { unsupported: 'a failed cas only reveals which value was not present' };
    }
  }

  #returned({ op, ret }: TrackedRegisterOp): OnlineStatus {
    const node = this.#nodes.get(toValueKey(op.operand)) as ValueNode;
    const resultNode =
      op.f === CAS ? (this.#nodes.get(toValueKey(op.newValue)) as ValueNode) : node;
    const block = findBlock(resultNode) as Block;
    if (!block.rooted) return 'violated';
    if (block.first === NEVER) this.#begin(block, ret);
    for (
      let ancestor = resultNode.before;
      ancestor !== undefined && !ancestor.passed;
      ancestor = ancestor.before
    ) {
      ancestor.passed = true;
      if (ancestor.held) {
        ancestor.held = false;
        ancestor.open--;
      }
      this.#forget(ancestor);
    }
    node.open--;
    if (resultNode !== node) {
      resultNode.open--;
      this.#forget(resultNode);
    }
    this.#forget(node);
    return 'fine';
  }

  #read(node: ValueNode, call: number): OnlineStatus {
    node.open++;
    if (node.passed || !this.#markObserved(node)) return 'violated';
    return this.#use(node, call);
  }

  #write(node: ValueNode, call: number): OnlineStatus {
    if (node.written) return WRITTEN_TWICE;
    node.written = true;
    node.open++;
    const block = findBlock(node) ?? this.#newBlock(node);
    block.rooted = true;
    block.last = call;
    return 'fine';
  }

  #exchange(from: ValueNode, written: ValueNode, call: number): OnlineStatus {
    if (written.written) return WRITTEN_TWICE;
    written.written = true;
    from.open++;
    written.open++;
    return this.#replace(from, written, call) ? this.#use(from, call) : 'violated';
  }

  /** Records an indeterminate writer, which matters only if its value is or already has been read. */
  #addIndeterminate(value: ValueKey, from: ValueKey | undefined, call: number): OnlineStatus {
    const written = this.#nodeFor(value);
    if (written.written) return WRITTEN_TWICE;
    written.written = true;
    written.indeterminate = { from, call };
    if (written.block === undefined) return 'fine';
    return this.#include(written) ? this.#use(written, call) : 'violated';
  }

  /**
   * Records that the value was observed, so its writer has taken effect or will be invoked. Returns false if that is
   * impossible.
   */
  #markObserved(node: ValueNode): boolean {
    if (node.block !== undefined) return true;
    this.#newBlock(node);
    return node.indeterminate === undefined || this.#include(node);
  }

  /**
   * Adds the value's indeterminate writer to the history, because a read shows that it took effect. Returns false if
   * that is impossible.
   */
  #include(node: ValueNode): boolean {
    const { from, call } = node.indeterminate as IndeterminateWriter;
    node.indeterminate = undefined;
    const block = findBlock(node) as Block;
    if (from !== undefined) {
      const replaced = this.#nodeFor(from);
      if (!this.#replace(replaced, node, call)) return false;
      replaced.held = true;
      replaced.open++;
      return true;
    }
    block.rooted = true;
    if (call > block.last) block.last = call;
    return true;
  }

  /** Appends the chain of values that starts with `written` to the one that ends with `from`. */
  #replace(from: ValueNode, written: ValueNode, call: number): boolean {
    if (from.passed || from.after !== undefined || !this.#markObserved(from)) return false;
    const frontBlock = findBlock(from) as Block;
    const backBlock = findBlock(written) ?? this.#newBlock(written);
    if (frontBlock === backBlock) return false;
    from.after = written;
    written.before = from;
    backBlock.into = frontBlock;
    frontBlock.tail = backBlock.tail;
    frontBlock.last = Math.max(frontBlock.last, backBlock.last, call);
    return true;
  }

  /**
   * Records the invocation of an operation on this value, and checks it against the operations on other chains of
   * values.
   */
  #use(node: ValueNode, call: number): OnlineStatus {
    const block = findBlock(node) as Block;
    block.last = call;
    if (block.first === NEVER) return 'fine';
    if (this.#lastOfOthers(block) > block.first) return 'violated';
    this.#rank(block);
    this.#close();
    return 'fine';
  }

  /** Records the first return of an operation in a block (a chain of values). */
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
   * Closes the blocks (chains of values) that can no longer be observed, and forgets their values. These are the blocks
   * with the earliest returns, except possibly the block with the latest invocation.
   */
  #close(): void {
    for (let i = 0; i < this.#live.length;) {
      const block = this.#live[i] as Block;
      if (this.#lastOfOthers(block) > block.first) {
        this.#live.splice(i, 1);
        block.closed = true;
        for (let ancestor: ValueNode | undefined = block.tail; ancestor !== undefined;) {
          const { before } = ancestor as ValueNode;
          this.#forget(ancestor);
          ancestor = before;
        }
      } else if (block === this.#latest) i++;
      else return;
    }
  }

  #nodeFor(value: ValueKey): ValueNode {
    return getOrCreate(this.#nodes, value, () => ({
      value,
      block: undefined,
      written: false,
      indeterminate: undefined,
      open: 0,
      held: false,
      passed: false,
      before: undefined,
      after: undefined,
    }));
  }

  #newBlock(node: ValueNode): Block {
    return (node.block = {
      into: undefined,
      rooted: false,
      first: NEVER,
      last: -1,
      closed: false,
      tail: node,
    });
  }

  #forget(node: ValueNode): void {
    if (node.open > 0 || !(node.passed || findBlock(node)?.closed === true)) return;
    this.#nodes.delete(node.value);
    if (node.after !== undefined) node.after.before = undefined;
  }
}

/** Returns the block (chain of values) that contains a value, following merges as in a union-find structure. */
function findBlock(node: ValueNode): Block | undefined {
  let { block } = node;
  while (block?.into !== undefined) block = node.block = block.into;
  return block;
}
