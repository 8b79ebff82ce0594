/**
 * Models the published TLA+ specifications (`HSpec`, and `HRSpec` with read-modify-writes) with the real state
 * machines, using the specifications' rules, network and failures. It must have the same number of distinct states.
 *
 * Messages have no addressee and are never removed, a failure is a simultaneous view change at all nodes, and versions
 * are bounded.
 */
import { latin1Text } from '../../../../base/encodings.ts';
import { nodeName } from '../../../../base/node-name.ts';
import type { NodeId } from '../../../../base/operation.ts';
import { FINDINGS } from '../findings.ts';
import type { HermesMessage } from '../messages.ts';
import { hermesDataPath } from '../data-path.ts';
import { compareTs, formatTs } from '../timestamp.ts';
import type { Config, Invariant } from '../../machine.ts';
import { type Protocol, scaledTiming } from '../../protocol.ts';
import type { Abstraction, Choice, Environment, NodeStep, Model } from '../../model/model.ts';
import {
  type TlaAction,
  type TlaCommits,
  type TlaNode,
  currentEpoch,
  hasAllAcks,
  project,
  projectMessage,
  specState,
  tlaMachine,
} from './tla-node.ts';

export interface TlaBounds {
  /** The number of nodes, at least 2. Failures stop when two are left. */
  readonly nodes: number;
  /** The specification's H_MAX_VERSION. */
  readonly maxVersion: number;
  /** Whether to model HRSpec instead of HSpec. */
  readonly rmws: boolean;
  /**
   * Whether node states are distinguished by the specification's variables or by everything that the state machine
   * saves. Both must yield the same projected states.
   */
  readonly identity?: 'specification' | 'machine';
  /** Additional bugs to inject. */
  readonly bugs?: readonly string[];
  /** The bugs from `tlaBugs` that are not injected, so that this implementation's rule replaces the specification's. */
  readonly without?: readonly string[];
  /** Protocol options that override those of the specification. */
  readonly options?: Readonly<Record<string, boolean | number>>;
}

/**
 * Parses a name such as `tla-3x2` (3 nodes, maximum version 2, HSpec) or `tla-3x2-rmw` (HRSpec), or returns undefined.
 */
export function parseTlaBounds(name: string): TlaBounds | undefined {
  const [, nodes, version, rmw] = /^tla-([2-5])x([1-9])(-rmw)?$/.exec(name) ?? [];
  if (nodes === undefined || version === undefined) return undefined;
  return { nodes: Number(nodes), maxVersion: Number(version), rmws: rmw !== undefined };
}

/** The nodes that have not failed. */
interface Survivors {
  readonly alive: readonly NodeId[];
}

type TlaModel = Model<TlaNode, HermesMessage, TlaAction, TlaCommits, Survivors>;

export function tlaModel(bounds: TlaBounds): TlaModel {
  const members = Array.from({ length: bounds.nodes }, (_, id) => id);
  return {
    protocol: tlaProtocol,
    configs: members.map((self) => buildConfig(bounds, self, members)),
    network: 'set',
    environment: buildEnvironment(bounds, members),
    timer: () => 'never',
    requests: new Map(),
    probes: [],
    probesWait: false,
    invariants: bounds.rmws ? { HConsistent, HRSemanticsRMW } : { HConsistent },
    linearizable: false,
    abstraction: buildAbstraction(bounds, members),
    reduce: false,
    symmetricGroups: [],
  };
}

const tlaProtocol = {
  ...hermesDataPath,
  name: 'hermes-tla',
  machine: tlaMachine,
  peek: (s: TlaNode, key: string) => hermesDataPath.peek(s.inner, key),
} as unknown as Protocol<TlaNode, HermesMessage, unknown, TlaAction, TlaCommits>;

/**
 * Returns the injectable bugs that make this implementation behave like the TLA+ specification, by disabling the rules
 * that the specification lacks. Finding F6 is excluded because, since 2024, the specification discards all
 * acknowledgements on a failure.
 */
export function tlaBugs(rmws: boolean): readonly string[] {
  const findings = FINDINGS.filter(({ id }) => id !== 'F6').flatMap(({ bugs }) => bugs);
  // HSpec increments versions by one, whereas HRSpec leaves a gap between writes.
  return [...findings, 'no-help', 'val-own-ignored', ...(rmws ? [] : ['write-plus-one'])];
}

function buildConfig(bounds: TlaBounds, self: NodeId, members: readonly NodeId[]): Config {
  const { rmws, bugs = [], without = [], options } = bounds;
  const injectedBugs = [...tlaBugs(rmws), ...bugs].filter((bug) => !without.includes(bug));
  return {
    self,
    members,
    timing: scaledTiming(hermesDataPath),
    options: { x1: false, x3: false, eagerReplays: 0, ...options },
    bugs: new Set(injectedBugs),
    seed: undefined,
  };
}

type TlaStep = NodeStep<TlaNode, TlaAction>;

function buildEnvironment(
  bounds: TlaBounds,
  members: readonly NodeId[],
): Environment<Survivors, TlaNode, TlaAction> {
  return {
    initial: { alive: members },
    choices: (e) => [
      ...e.alive.flatMap((node) => actions(bounds, e, node)),
      ...(e.alive.length > 2 ? e.alive.map((node) => failure(members, e, node)) : []),
    ],
    charge: () => undefined,
  };
}

/** The `nodeFailure` action, which all nodes learn of at once. */
function failure(
  members: readonly NodeId[],
  e: Survivors,
  failedNode: NodeId,
): Choice<Survivors, TlaNode, TlaAction> {
  const survivors = e.alive.filter((id) => id !== failedNode);
  const name = `nodeFailure: ${survivors.map(nodeName).join(' ')} are left`;
  const command = { f: 'failure', alive: survivors } as const;
  const steps = members.map((node): TlaStep => ({ node, name, input: admin(command) }));
  return { name: `nodeFailure(${nodeName(failedNode)})`, next: { alive: survivors }, steps };
}

function admin(command: TlaAction): TlaStep['input'] {
  return { kind: 'admin', id: 0, command };
}

type Guard = (s: TlaNode) => boolean;

/** Returns a node's actions other than message receipt, with their guards. */
function actions(
  { maxVersion, rmws }: TlaBounds,
  e: Survivors,
  node: NodeId,
): Choice<Survivors, TlaNode, TlaAction>[] {
  const canAdvanceBy =
    (step: number): Guard =>
    (s) =>
      specState(s).state === 'valid' && specState(s).ts.v + step <= maxVersion;
  const pending: Guard = (s) => ['write', 'replay'].includes(specState(s).state);
  const guardedActions: readonly (readonly [string, TlaAction, Guard])[] = [
    rmws
      ? ['HRWrite', { f: 'write' }, canAdvanceBy(2)]
      : ['HWrite', { f: 'write' }, canAdvanceBy(1)],
    ['HRRMW', { f: 'rmw' }, (s) => rmws && canAdvanceBy(1)(s)],
    ['HSendVals', { f: 'send-vals' }, (s) => pending(s) && hasAllAcks(s)],
    [
      'HCoordWriteReplay',
      { f: 'coordinator-replay' },
      (s) => pending(s) && !hasAllAcks(s) && s.writeEpoch < currentEpoch(s),
    ],
    [
      `HFollowerWriteReplay, ${e.alive.map(nodeName).join(' ')} alive`,
      { f: 'follower-replay' },
      (s) => specState(s).state.startsWith('invalid') && !e.alive.includes(s.lastWriter),
    ],
  ];
  return guardedActions.map(([name, command, when]) => ({
    name: `${name.split(',')[0]}(${nodeName(node)})`,
    next: e,
    steps: [{ node, name, input: admin(command), when }],
  }));
}

function buildAbstraction(
  bounds: TlaBounds,
  members: readonly NodeId[],
): Abstraction<TlaNode, HermesMessage> {
  const usesSavedState = bounds.identity === 'machine';
  return {
    nodeIdentity: (s) => {
      const saved = usesSavedState ? latin1Text(tlaMachine.save(s)) : '';
      return `${s.dead} ${JSON.stringify(s.inner.core.installed?.others)} ${project(s)} ${saved}`;
    },
    messageIdentity: (message, from) => projectMessage(message, from.id),
    // The specification has one global `msgs` set, so the sender and failed nodes also have each message in their
    // inboxes.
    receivers: () => members,
  };
}

type Check = Invariant<TlaNode, HermesMessage, TlaCommits>;

/** The specification's invariant HConsistent: all live nodes in the valid state have the same timestamp. */
const HConsistent: Check = ({ nodes }) => {
  const valid = nodes.filter((s) => !s.dead && specState(s).state === 'valid');
  const [first] = valid;
  const conflictingNode = valid.find(
    (s) => compareTs(specState(s).ts, specState(first as TlaNode).ts) !== 0,
  );
  if (first === undefined || conflictingNode === undefined) return undefined;
  const show = (s: TlaNode): string =>
    `${nodeName(s.inner.core.self.id)} with ${formatTs(specState(s).ts)}`;
  return `the key is valid at both ${show(first)} and ${show(conflictingNode)}`;
};

/**
 * The specification's invariant HRSemanticsRMW: a committed RMW does not share its version with another RMW or a write,
 * and its version is not one below that of a write.
 */
const HRSemanticsRMW: Check = ({ ghost }) => {
  for (const x of ghost.rmws) {
    const write = ghost.writes.find((y) => x.v === y.v || x.v === y.v - 1);
    const rmw = ghost.rmws.find((y) => x.v === y.v && x.c !== y.c);
    const conflict = write ?? rmw;
    if (conflict !== undefined)
      return `RMW ${x.v}.${x.c} and ${write ? 'write' : 'RMW'} ${conflict.v}.${conflict.c} are both committed`;
  }
  return undefined;
};
