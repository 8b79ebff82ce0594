/** Damages the disks of a minority, and notices when a run leaves the promise that covers such damage. */
import type { NodeId, NodeRef } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import type { ProtocolEvent } from '../protocols/machine.ts';
import { type View, includesRef, printView } from '../protocols/membership.ts';
import type { World } from './world.ts';

export class DiskDamage {
  /** Whether a view was chosen without an intact full member of the last one. Nothing is promised after that. */
  isBeyondPromise = false;
  /** Whether two views were chosen for one epoch. */
  hasForked = false;
  /** The number of times that a log has lost records, and that a node has proved such a loss. */
  count = 0;
  reportCount = 0;
  readonly #world: World;
  readonly #random: Random;
  /** The damaged nodes, each with the log position that completes its repair once that is known. */
  readonly #damaged = new Map<NodeId, number>();
  readonly #emptied = new Set<NodeId>();
  readonly #views = new Map<number, string>();
  #last: View | undefined;

  constructor(world: World, random: Random) {
    this.#world = world;
    this.#random = random;
  }

  onEvent(node: NodeId, { type, detail }: ProtocolEvent): void {
    for (const [id, lsn] of this.#damaged)
      if (this.#world.hosts[id]!.disk.durableLsn >= lsn) this.#damaged.delete(id);
    if (type === 'log-damaged') this.reportCount++;
    if (type === 'chosen') this.#onChosen(detail as View);
    if (type !== 'install' || this.#damaged.get(node) !== Infinity) return;
    const { self, view } = detail as { self: NodeRef; view: View };
    if (includesRef(view.full, self))
      this.#damaged.set(node, this.#world.hosts[node]!.disk.lsn + 1);
  }

  #onChosen(view: View): void {
    const known = this.#views.get(view.epoch);
    if (known === printView(view, true)) return;
    this.hasForked ||= known !== undefined;
    this.#views.set(view.epoch, printView(view, true));
    const isIntactMember = ({ id }: NodeRef): boolean =>
      !this.#damaged.has(id) && this.#last?.full.some((ref) => ref.id === id) !== false;
    this.isBeyondPromise ||= !view.full.some(isIntactMember);
    this.#last = view;
  }

  /** Must be called when a node has crashed. It may damage the disk, or take the backup for a later time. */
  onCrash(node: NodeId): void {
    const world = this.#world;
    if (this.#damaged.has(node)) this.#damaged.set(node, Infinity);
    const shape = this.#random.pick([
      'truncate',
      'truncate',
      'restore',
      'empty',
      'back-up',
      'none',
    ]);
    if (shape === 'back-up') world.backUp(node);
    if (shape === 'back-up' || shape === 'none' || !this.#mayDamage(node)) return;
    this.#damaged.set(node, Infinity);
    if (shape === 'empty') this.#emptied.add(node);
    const percent = this.#random.pick([1, 5, 20, 50, 90]);
    const lostCount =
      shape === 'empty'
        ? 1
        : world.damage({ do: shape === 'restore' ? shape : 'truncate', node, percent });
    if ((lostCount ?? 0) > 0) this.count++;
  }

  #mayDamage(node: NodeId): boolean {
    const { acceptors, nodes } = this.#world.config;
    const damaged = new Set(this.#damaged.keys()).add(node);
    const hasIntactMember = this.#last?.full.some(({ id }) => !damaged.has(id)) === true;
    return hasIntactMember && 2 * damaged.size < (acceptors ?? nodes);
  }

  restart(node: NodeId): void {
    if (!this.#world.hosts[node]!.up) this.#world.restart(node, this.#emptied.delete(node));
  }
}
