/**
 * The environment of a data path with scripted membership: a few client operations, the view changes that a membership
 * service could decide, and restarts that lose volatile state.
 *
 * It preserves the lease guarantee of the real service: a node's lease has expired by the time a view without it is
 * chosen. Nodes may install a view at any time, skip epochs, or never learn of their removal.
 */
import { nodeName } from '../../../base/node-name.ts';
import type { NodeId, NodeRef } from '../../../base/operation.ts';
import type { DataLog } from '../data-log.ts';
import type { DataPath } from '../in-view.ts';
import { type View, firstView, printView } from '../membership.ts';
import { nextView, sweepView } from '../next-view.ts';
import type { ScriptedCommand } from '../scripted-membership.ts';
import type { Bounds } from './bounds.ts';
import {
  type ClientRequest,
  type ClientState,
  applyCharge,
  nextRequests,
  initialClientState,
} from './clients.ts';
import type { Choice, Environment, NodeInput, NodeStep } from './model.ts';

/** The state of the environment. */
export interface ViewsState extends ClientState {
  /** The views chosen after the first one. */
  readonly views: readonly View[];
  /** The current incarnation of each node. */
  readonly lives: readonly number[];
  readonly removals: number;
  readonly restarts: number;
  readonly joins: number;
  readonly sweeps: number;
}

/** The membership state of a node, as the environment observes it. */
export interface NodeMembership {
  readonly self: NodeRef;
  /** The epoch of the node's installed view, or 0 if it has none. */
  readonly epoch: number;
  /** Whether the node is a shadow replica that has finished copying the data. */
  readonly copied: boolean;
  readonly log: DataLog;
  /** The node's progress in a sweep, if the protocol has sweeps. */
  readonly hold?: 'none' | 'draining' | 'drained';
}

/** The protocol-specific options of the environment. @typeParam S The state of a node. */
export interface ViewsOptions<S> {
  readonly inspect: (state: S) => NodeMembership;
  /** Whether a request is enabled only if its node starts it in the same step. */
  readonly atOnce: boolean;
  /** Whether to inject the bug that promotes shadows before they have copied the data. */
  readonly promoteEarly: boolean;
}

/** Removes from a node's state what a transfer keeps only for reports and for its speed. */
export function forgetProgress({ transfer, recovery }: DataPath): void {
  if (transfer !== undefined) transfer.keys = transfer.of = 0;
  if (recovery !== undefined) recovery.isChanged = false;
}

type ViewsChoice = Choice<ViewsState>;

export function viewsEnvironment<S>(
  bounds: Bounds,
  requests: readonly ClientRequest[],
  options: ViewsOptions<S>,
): Environment<ViewsState> {
  const members = Array.from({ length: bounds.nodes }, (_, id) => id);
  return {
    initial: {
      ...initialClientState(bounds.nodes),
      views: [],
      lives: members.map(() => 1),
      removals: 0,
      restarts: 0,
      joins: 0,
      sweeps: 0,
    },
    choices: (e) => [
      ...nextRequests(e, requests, options.atOnce),
      ...installs(e, members, options),
      ...removals(e, bounds, members),
      ...restarts(e, bounds, members),
      ...joins(e, bounds, members),
      ...heirs(e, bounds, options),
      ...promotions(e, options),
      ...sweeps(e, bounds, options),
    ],
    permuted: (e, to) => ({
      ...e,
      asked: permute(e.asked, to),
      lives: permute(e.lives, to),
      views: e.views.map((view) => permuteView(view, to)),
    }),
    renamed: (original, node, to) => {
      const { input } = original;
      const command = input.kind === 'admin' ? (input.command as ScriptedCommand) : undefined;
      if (command?.f !== 'view') return original;
      return install(to[node] as number, permuteView(command.view, to), options) as NodeInput;
    },
    charge: (e, charge) => applyCharge(e, charge, bounds),
  };
}

/**
 * Returns the actions in which a node installs a chosen view that includes it, or learns of its removal and starts a
 * new incarnation.
 */
function installs<S>(
  e: ViewsState,
  members: readonly NodeId[],
  options: ViewsOptions<S>,
): ViewsChoice[] {
  return e.views.flatMap((view) =>
    members.map((node): ViewsChoice => {
      const isRemoved = findRef(view, node) === undefined;
      const incarnations = e.lives.map((n, at) => (at === node && isRemoved ? n + 1 : n));
      const step = install(node, view, options);
      return {
        name: `${nodeName(node)} ${step.name}`,
        next: { ...e, lives: incarnations },
        steps: [step],
      };
    }),
  );
}

function install<S>(node: NodeId, view: View, { inspect }: ViewsOptions<S>): NodeStep {
  const localRef = findRef(view, node);
  return {
    node,
    name: `${localRef === undefined ? 'is removed by' : 'installs'} ${printView(view, true)}`,
    input: { kind: 'admin', id: 0, command: { f: 'view', view } },
    when(state) {
      const { self, epoch } = inspect(state as S);
      return localRef === undefined
        ? epoch > 0 && epoch < view.epoch
        : self.inc === localRef.inc && epoch < view.epoch;
    },
  };
}

/** Permutes an array that is indexed by node id. */
function permute<T>(items: readonly T[], to: readonly NodeId[]): readonly T[] {
  const permutedItems = [...items];
  for (const [id, item] of items.entries()) permutedItems[to[id] as number] = item;
  return permutedItems;
}

function permuteView(view: View, to: readonly NodeId[]): View {
  const name = (refs: readonly NodeRef[]): readonly NodeRef[] =>
    sorted(refs.map(({ id, inc }) => ({ id: to[id] as number, inc })));
  const table = (by: View['gen']): View['gen'] =>
    Object.fromEntries(Object.entries(by).map(([id, n]) => [to[Number(id)] as number, n]));
  const { epoch, full, shadow, gen, maxInc } = view;
  return { epoch, full: name(full), shadow: name(shadow), gen: table(gen), maxInc: table(maxInc) };
}

/** Returns the actions that remove a member. Its lease expires before the view without it is chosen. */
function removals(e: ViewsState, bounds: Bounds, members: readonly NodeId[]): ViewsChoice[] {
  if (e.removals === bounds.removals) return [];
  return members.flatMap((node) => {
    const view = viewWithout(latestView(e), node);
    if (view === undefined) return [];
    return [choose({ ...e, removals: e.removals + 1 }, view, lease(node, false))];
  });
}

function restarts(e: ViewsState, bounds: Bounds, members: readonly NodeId[]): ViewsChoice[] {
  if (e.restarts === bounds.restarts) return [];
  return members.map((node) => {
    const incarnations = e.lives.map((n, at) => (at === node ? n + 1 : n));
    const step: NodeStep = { node, name: 'restarts', input: { kind: 'boot' } };
    const next = { ...e, lives: incarnations, restarts: e.restarts + 1 };
    return { name: `${nodeName(node)} restarts`, next, steps: [step] };
  });
}

/**
 * Returns the actions in which a restarted node joins as a shadow replica, in a view that drops its previous
 * incarnation.
 */
function joins(e: ViewsState, bounds: Bounds, members: readonly NodeId[]): ViewsChoice[] {
  if (e.joins === bounds.restarts) return [];
  const last = latestView(e);
  return members.flatMap((node) => {
    const inc = e.lives[node] as number;
    if (inc <= (last.maxInc[node] ?? 0)) return [];
    const full = last.full.filter((ref) => ref.id !== node);
    if (full.length === 0) return [];
    const others = last.shadow.filter((ref) => ref.id !== node);
    const view = nextView(last, full, sorted([...others, { id: node, inc }]));
    return [choose({ ...e, joins: e.joins + 1 }, view, lease(node, false))];
  });
}

/**
 * Returns the actions in which a restarted node replaces a full member whose log it offers. A view with several heirs needs
 * no action of its own, because nodes may skip the views in between.
 */
function heirs<S>(e: ViewsState, bounds: Bounds, { inspect }: ViewsOptions<S>): ViewsChoice[] {
  if (e.joins === bounds.restarts || bounds.options['durable'] !== true) return [];
  const last = latestView(e);
  return last.full.flatMap((member) => {
    const heir = { id: member.id, inc: e.lives[member.id] as number };
    if (heir.inc === member.inc) return [];
    const full = last.full.map((ref) => (ref === member ? heir : ref));
    const leaseStep = lease(heir.id, true);
    const step: NodeStep = {
      ...leaseStep,
      name: `offers incarnation ${member.inc}, ${leaseStep.name}`,
      when(state) {
        const { log } = inspect(state as S);
        return log.offers.includes(member.inc) && log.ownerLsn <= log.durableLsn;
      },
    };
    return [choose({ ...e, joins: e.joins + 1 }, nextView(last, full, last.shadow), step)];
  });
}

/** Returns the actions in which a shadow replica that has copied all data becomes a full member and gets a lease. */
function promotions<S>(e: ViewsState, { inspect, promoteEarly }: ViewsOptions<S>): ViewsChoice[] {
  const last = latestView(e);
  return last.shadow
    .filter((ref) => e.lives[ref.id] === ref.inc)
    .map((ref) => {
      const shadow = last.shadow.filter((other) => other !== ref);
      const view = nextView(last, sorted([...last.full, ref]), shadow);
      const leaseStep = lease(ref.id, true);
      const hasCopied = (state: unknown): boolean => {
        const { copied, log } = inspect(state as S);
        return copied && log.copyLsn === 0;
      };
      const step = promoteEarly
        ? leaseStep
        : { ...leaseStep, name: `copied, ${leaseStep.name}`, when: hasCopied };
      return choose(e, view, step);
    });
}

/**
 * Returns the actions of a sweep: a member holds back its updates, and a view ends the hold. That is the sweep's view if
 * all members have drained, or an ordinary one after a timeout.
 */
function sweeps<S>(e: ViewsState, bounds: Bounds, { inspect }: ViewsOptions<S>): ViewsChoice[] {
  const last = latestView(e);
  if (e.sweeps === bounds.sweeps || last.shadow.length > 0) return [];
  // The command has no effect on a node that has drained, so it can also carry the guard of the sweep's view.
  const hold = (node: NodeId, expected: NodeMembership['hold'], verb: string): NodeStep => ({
    node,
    name: `${verb} in view ${last.epoch}`,
    input: { kind: 'admin', id: 0, command: { f: 'hold' } },
    when(state) {
      const membership = inspect(state as S);
      return membership.epoch === last.epoch && membership.hold === expected;
    },
  });
  const holds = last.full.map(({ id }) => hold(id, 'none', 'holds back updates'));
  const drained = last.full.map(({ id }) => hold(id, 'drained', 'has drained'));
  const next = { ...e, sweeps: e.sweeps + 1 };
  return [
    ...holds.map((step) => ({
      name: `${nodeName(step.node)} ${step.name}`,
      next: e,
      steps: [step],
    })),
    choose(next, sweepView(last), ...drained),
    choose(next, nextView(last, last.full)),
  ];
}

function choose(e: ViewsState, view: View, ...steps: NodeStep[]): ViewsChoice {
  const next = { ...e, views: [...e.views, view] };
  return { name: `chosen: ${printView(view, true)}`, next, steps };
}

function lease(node: NodeId, unlimited: boolean): NodeStep {
  const command = { f: 'lease', untilUs: unlimited ? Infinity : 0 } as const;
  const name = unlimited ? 'gets a lease' : 'loses its lease';
  return { node, name, input: { kind: 'admin', id: 0, command } };
}

function latestView(e: ViewsState): View {
  return e.views.at(-1) ?? firstView(e.lives.map((_, id) => id));
}

function viewWithout(view: View, node: NodeId): View | undefined {
  if (findRef(view, node) === undefined) return undefined;
  const full = view.full.filter((ref) => ref.id !== node);
  const shadow = view.shadow.filter((ref) => ref.id !== node);
  return full.length === 0 ? undefined : nextView(view, full, shadow);
}

function findRef(view: View, node: NodeId): NodeRef | undefined {
  return [...view.full, ...view.shadow].find((ref) => ref.id === node);
}

function sorted(refs: readonly NodeRef[]): readonly NodeRef[] {
  return refs.toSorted((a, b) => a.id - b.id);
}
