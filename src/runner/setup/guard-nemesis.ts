/** Validates the schedule that a user's nemesis returns, so that a mistake in it is not taken for a bug in hermes. */
import { isObject, type Members, validateMembers } from '../../base/modules/members.ts';
import { toUserError } from '../../base/modules/user-exception.ts';
import type { NodeName } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import type { Fault, Nemesis } from '../../nemesis/fault.ts';
import { FAULT_KINDS, KINDS, shapeNames } from '../../nemesis/kinds.ts';
import { requireName } from './module-members.ts';

const FAULT_MEMBERS: Members = {
  kind: 'string',
  shape: 'string?',
  atNs: 'number',
  forNs: 'number',
  nodes: 'value?',
  links: 'list?',
  params: 'numbers?',
  atStep: 'object?',
  maintenance: 'string?',
};

export function guardNemesis(nemesis: Nemesis, path: string): Nemesis {
  const draw: Nemesis['schedule'] = (...args) => {
    try {
      return nemesis.schedule(...args);
    } catch (error) {
      throw toUserError("the nemesis's schedule()", error);
    }
  };
  return {
    name: nemesis.name,
    schedule(random, nodes, options) {
      const faults: unknown = draw(random, nodes, options);
      if (!Array.isArray(faults) || !faults.every(isObject))
        throw new UserError(
          `${path}: schedule() must return an array of faults.`,
          'It must not be async; docs/reference/faults.md has an example.',
        );
      return faults.map((fault, i) => completeFault(fault, nodes, `${path}, fault ${i + 1}`));
    },
  };
}

function completeFault(given: object, nodes: readonly NodeName[], source: string): Fault {
  const [misspelled] = validateMembers(given, FAULT_MEMBERS, source, 'fault');
  // An ignored member would silently change what the fault does.
  if (misspelled !== undefined) throw new UserError(misspelled, 'Fix the file and try again.');
  const fault = {
    shape: '',
    nodes: [],
    links: [],
    params: {},
    ...given,
  } as Partial<Fault> as Fault;
  requireName('kind', fault.kind, FAULT_KINDS, source);
  if (KINDS[fault.kind].requiresShape)
    requireName('shape', fault.shape, shapeNames(fault.kind), source);
  if (fault.nodes !== 'leader' && !isNames(fault.nodes))
    throw new UserError(
      `${source}: "nodes" must be an array of node names, or "leader".`,
      "For example: nodes: ['n1']",
    );
  if (!fault.links.every((link) => isNames(link) && link.length === 2))
    throw new UserError(
      `${source}: each of "links" must be a pair of node names.`,
      "For example: links: [['n1', 'n2'], ['n2', 'n1']]",
    );
  // A project also has services that no fault is aimed at, and a membership change may add a node.
  if (nodes[0] === 'n1' && fault.kind !== 'member')
    for (const node of [...fault.links.flat(), ...(fault.nodes === 'leader' ? [] : fault.nodes)])
      requireName('node', node, nodes, source);
  return fault;
}

function isNames(value: unknown): value is readonly NodeName[] {
  return Array.isArray(value) && value.every((each) => typeof each === 'string');
}
