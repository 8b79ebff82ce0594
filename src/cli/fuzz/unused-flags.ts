/** Warns of the flags that cannot take effect. They are not rejected, because a config file may set them for all runs. */
import { requestsSimulator } from '../../runner/setup/deployment.ts';
import type { PlanRequest } from '../../runner/plan/plan-request.ts';
import { BUILT_IN_STORE } from '../../runner/setup/resolve-subject.ts';
import type { FuzzFlags } from './flags.ts';

interface Rule {
  readonly flags: readonly (keyof FuzzFlags)[];
  readonly applies: (request: PlanRequest, flags: FuzzFlags) => boolean;
  readonly why: string;
}

const RULES: readonly Rule[] = [
  {
    flags: ['keep', 'keep-on-failure', 'junit', 'open'],
    applies: (_, flags) => flags['print-plan'] === true,
    why: '--print-plan starts no run',
  },
  {
    flags: ['keep', 'keep-on-failure'],
    applies: requestsSimulator,
    why: 'a simulated cluster cannot keep running',
  },
  {
    flags: ['client'],
    applies: requestsSimulator,
    why: 'the simulator has its own clients',
  },
  {
    flags: ['trace', 'check-time-limit', 'check-memory'],
    applies: (request, { runs, seeds }) =>
      requestsSimulator(request) && (runs > 1 || seeds !== undefined),
    why: 'a simulated batch applies it only when it records an invalid seed',
  },
  {
    flags: ['protocol'],
    applies: ({ system }) => system !== undefined && system !== BUILT_IN_STORE,
    why: 'only the built-in store has protocols',
  },
  {
    flags: ['allow-outbound'],
    applies: ({ compose, kubernetes }) => compose === undefined && kubernetes === undefined,
    why: 'only --compose and --kubernetes start an isolated copy',
  },
  {
    flags: ['docker-host', 'cpus', 'memory'],
    applies: isUnmanaged,
    why: 'hermes does not start the nodes of --address',
  },
  {
    flags: ['nemesis-interval', 'nemesis-after', 'adaptive'],
    applies: (request) => isUnmanaged(request) || request.nemesis?.join() === 'none',
    why: 'the run has no faults',
  },
  {
    flags: ['keys', 'ops-per-key', 'key-dist'],
    applies: ({ workload, address = '', test }) =>
      workload === undefined
        ? test === undefined && address.startsWith('amqp')
        : workload === 'queue',
    why: 'the workload uses a single queue',
  },
  {
    flags: ['keys', 'ops-per-key', 'key-dist'],
    applies: ({ workload }) => workload === 'long-fork',
    why: 'the workload writes each key once, in groups of eight',
  },
  {
    flags: ['panic-pattern'],
    applies: isUnmanaged,
    why: 'hermes cannot read the logs of --address',
  },
  {
    flags: ['nemesis-after'],
    applies: ({ test, system, nemesis }) =>
      test !== undefined && system === undefined && nemesis === undefined,
    why: 'a test file has its own schedule, which --nemesis replaces',
  },
  {
    flags: ['nemesis-interval', 'adaptive'],
    applies: ({ test, system, nemesis }) =>
      test !== undefined && system === undefined && nemesis?.join() === 'steps',
    why: "an application's steps determine when its faults occur",
  },
];

export function warnOfUnusedFlags(flags: FuzzFlags, request: PlanRequest): string[] {
  return RULES.flatMap((rule) =>
    rule.flags
      .filter((name) => flags[name] !== undefined && rule.applies(request, flags))
      .map((name) => `warning: --${name} has no effect, because ${rule.why}`),
  );
}

/** The address of a test file may name its processes. */
function isUnmanaged({ address, compose, context, test }: PlanRequest): boolean {
  return (
    address !== undefined && test === undefined && compose === undefined && context === undefined
  );
}
