/** Validates the schedule that a user's nemesis returns, so that a mistake in it is not taken for a bug in hermes. */
import { isObject, type Members, validateMembers } from '../../base/modules/members.ts';
import { toUserError } from '../../base/modules/user-exception.ts';
import type { NodeName } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import type { Fault } from '../../nemesis/fault.ts';
import type { FaultSpec, Nemesis } from '../../nemesis/custom-schedule.ts';
import { migrateFault } from '../run/results/migrate-fault.ts';
import type { DiskTrigger } from '../../nemesis/disk-operations.ts';
import { FAULT_KINDS, KINDS, shapeNames } from '../../nemesis/kinds.ts';
import { requireName } from './module-members.ts';

const FAULT_MEMBERS: Members<FaultSpec> = {
  id: 'number?',
  kind: 'string',
  shape: 'string?',
  atNs: 'number',
  forNs: 'number',
  nodes: 'value?',
  links: 'list?',
  params: 'numbers?',
  after: 'string?',
  atStep: 'object?',
  waitNs: 'number?',
  maintenance: 'string?',
  sequence: 'number?',
  preemptsAfterNs: 'number?',
  awaitsRestart: 'boolean?',
};

const TRIGGER_MEMBERS: Members<DiskTrigger> = {
  step: 'string?',
  sameFile: 'boolean?',
  inRecovery: 'boolean?',
  skips: 'number?',
  stallMs: 'number?',
};

export function guardNemesis(nemesis: Nemesis, path: string): Nemesis<Fault> {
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

function completeFault(value: object, nodes: readonly NodeName[], source: string): Fault {
  const members = requireMembers(value, FAULT_MEMBERS, source, 'fault');
  const fault = {
    id: 0,
    shape: '',
    nodes: [],
    links: [],
    params: {},
    ...members,
  } as Partial<FaultSpec> as FaultSpec;
  if (fault.atStep !== undefined) requireMembers(fault.atStep, TRIGGER_MEMBERS, source, 'atStep');
  rejectConflicts(fault, source);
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
  // A stored fault without `staysDirty` has the meaning of earlier releases, so the default must be explicit.
  const { params } = fault;
  return migrateFault(
    params['onSync'] ? { ...fault, params: { staysDirty: 0, ...params } } : fault,
  );
}

/** Returns the members that have a value. An unknown one is an error, because ignoring it would change what the fault does. */
function requireMembers(value: object, members: Members, source: string, kind: string): object {
  validateMembers(value, members, source, kind);
  for (const name of Object.keys(value))
    requireName(`member of the ${kind}`, name, Object.keys(members), source);
  return Object.fromEntries(
    Object.entries(value).filter(([, each]) => each !== undefined && each !== null),
  );
}

function rejectConflicts(
  { nodes, after, atStep, sequence, preemptsAfterNs }: FaultSpec,
  source: string,
): void {
  if (after !== undefined && atStep !== undefined)
    throw new UserError(
      `${source}: a fault cannot have both "after" and "atStep".`,
      'Remove one of them.',
    );
  if (atStep !== undefined && (nodes === 'leader' || nodes.length === 0))
    throw new UserError(
      `${source}: "atStep" requires the name of the node whose disk it watches.`,
      "For example: nodes: ['n1']",
    );
  if (sequence === undefined && (preemptsAfterNs !== undefined || atStep?.inRecovery))
    throw new UserError(
      `${source}: "${preemptsAfterNs === undefined ? 'inRecovery' : 'preemptsAfterNs'}" requires a "sequence".`,
      'Give this fault and the previous one the same sequence number.',
    );
}

function isNames(value: unknown): value is readonly NodeName[] {
  return Array.isArray(value) && value.every((each) => typeof each === 'string');
}
