/**
 * Helpers for injecting faults manually through a supervisor, as `hermes cluster kill|pause|partition|fault|heal` do.
 */
import type { NodeName } from '../../base/operation.ts';
import { random } from '../../base/random.ts';
import { UserError } from '../../base/user-error.ts';
import type { Injection, FaultReport, Link } from '../../nemesis/fault.ts';
import { KINDS } from '../../nemesis/kinds.ts';
import { parseNemesis } from '../../nemesis/nemesis.ts';
import type { SupervisorClient } from './supervisor-client.ts';
import { clientNodes } from '../find-node.ts';
import { resolveLeader } from '../resolve-leader.ts';
import { nameOfSpec, restoreTarget } from '../target/restore-target.ts';

/** Builds a fault that lasts until it is healed. The supervisor assigns its id. */
export function manualFault(fields: Partial<Injection> & Pick<Injection, 'kind'>): Injection {
  return { id: 0, shape: '', atNs: 0, forNs: 0, nodes: [], links: [], params: {}, ...fields };
}

/** Parses the node names that the user gave. Throws a `UserError` for an unknown name. */
export function parseNodeNames(words: readonly string[], nodes: readonly NodeName[]): NodeName[] {
  const requested = words.flatMap((word) => word.split(',')).filter((word) => word !== '');
  for (const word of requested)
    if (!nodes.includes(word))
      throw new UserError(`unknown node ${word}.`, `Nodes: ${nodes.join(', ')}.`);
  return [...new Set(requested)];
}

export interface FaultRequest {
  /** The fault as `kind` or `kind:shape`. */
  readonly text: string;
  /** The nodes to affect, or whose links to affect. If it is empty, they are chosen at random. */
  readonly nodes: readonly NodeName[];
  /** The parameters that override the random ones. */
  readonly params: Readonly<Record<string, number>>;
  readonly seed: number | string;
}

/** Generates a random fault as a schedule would, and then applies the user's nodes and parameters. */
export function buildFault(request: FaultRequest, all: readonly NodeName[]): Injection {
  const choices = parseNemesis([request.text]);
  const [choice] = choices;
  if (choice === undefined || choices.length > 1 || request.text === 'all')
    throw new UserError(
      'expected exactly one kind of fault.',
      'For example: hermes cluster fault messages:lose',
    );
  const rng = random(request.seed);
  const shape = choice.shapes.length === 1 ? (choice.shapes[0] as string) : rng.pick(choice.shapes);
  const selection = KINDS[choice.kind].shapes[shape]?.draw(rng, all);
  if (selection === undefined) {
    throw new UserError(
      `${choice.kind}:${shape} is not possible with ${all.length} nodes.`,
      'Choose another shape.',
    );
  }
  // A manual fault affects all selected nodes, even the last one with the data, unless the user sets `survivors`.
  const survivorsOverride = selection.params['survivors'] === undefined ? {} : { survivors: 0 };
  const params = { ...selection.params, ...survivorsOverride, ...request.params };
  const { kind } = choice;
  if (request.nodes.length === 0) return manualFault({ kind, shape, ...selection, params });
  const links = all.flatMap((a) =>
    all.flatMap((b): Link[] =>
      a !== b && (request.nodes.includes(a) || request.nodes.includes(b)) ? [[a, b]] : [],
    ),
  );
  return selection.links.length > 0
    ? manualFault({ kind, shape, links, params })
    : manualFault({ kind, shape, nodes: request.nodes, params });
}

/** Injects a fault. Throws a `UserError` with the reason if that fails. */
export async function injectFault(
  supervisor: SupervisorClient,
  requested: Injection,
): Promise<FaultReport> {
  const report = await supervisor.call('inject', {
    fault: await resolveFaultLeader(supervisor, requested),
  });
  if (report.error !== undefined) throw new UserError(`${report.error}.`);
  return report;
}

/** Replaces `leader` in a fault with the current leader. Throws a `UserError` if the leader is unknown. */
export async function resolveFaultLeader(
  supervisor: SupervisorClient,
  fault: Injection,
): Promise<Injection> {
  if (fault.nodes !== 'leader') return fault;
  const { target: spec, nodes } = await supervisor.call('describe', {});
  const target = await restoreTarget(spec);
  try {
    if (target === undefined) throw new Error(`cannot query ${nameOfSpec(spec)} for its leader`);
    return await resolveLeader(fault, target, clientNodes(nodes), supervisor);
  } catch (error) {
    throw new UserError(`${(error as Error).message}.`, 'Specify the nodes explicitly.');
  }
}

/** Heals all faults of one kind on a node and returns their reports. */
export async function healNodeFaults(
  supervisor: SupervisorClient,
  kind: Injection['kind'],
  node: NodeName,
): Promise<readonly FaultReport[]> {
  const { faults } = await supervisor.call('describe', {});
  const matching = faults.filter(
    (fault) => fault.kind === kind && fault.nodes !== 'leader' && fault.nodes.includes(node),
  );
  return Promise.all(matching.map(({ id }) => supervisor.call('undo', { id })));
}
