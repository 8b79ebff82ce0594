/** The built-in store as a system under test. This is the only module of `kv` that the runner loads. */
import { findViolation, killsNodes } from '../nemesis/constraints.ts';
import { stretchFaults } from '../nemesis/fault.ts';
import { findSequence } from '../nemesis/timing-access.ts';
import { planOptions } from '../runner/plan/plan-cluster.ts';
import type { Plan } from '../runner/plan/plan.ts';
import { regionTimeScale } from '../cluster/regions/regions.ts';
import type { RunContext, Subject } from '../runner/plan/subject.ts';
import type { Target } from '../cluster/target.ts';
import type { BuiltInStore } from '../cluster/target/built-in-store.ts';
import { getSecret } from '../cluster/target/target-spec.ts';
import { encodingForPlan } from './codec/plan-encoding.ts';
import { getBug } from './protocols/get-bug.ts';
import {
  type Protocol,
  getFaultModel,
  restoreOptions,
  selectPaperStorage,
} from './protocols/protocol.ts';
import { resolveProtocol } from './protocols/resolve-protocol.ts';
import { LOG_PROTOCOLS } from './protocols/rsm/log-protocols.ts';
import { drawConditions } from './sim/conditions.ts';
import { classifyMessages } from './sim/message-types.ts';
import { simCapabilities } from './sim/sim-system.ts';
import { openSimulated } from './simulate/open-simulated.ts';
import {
  type ReplicaIdentity,
  replicaTarget,
  type ReplicaTargetOptions,
} from './target/replica.ts';
import { gatherTrace } from './trace/gather-trace.ts';
import { isSimulated } from '../base/deployment-facts.ts';

export default {
  createSubject(request): Subject {
    const protocol = resolveProtocol(request.protocol, request.bugs);
    const storage = request.isInMemory === true ? selectPaperStorage(protocol) : {};
    const options = {
      ...planOptions(request.options ?? [], [], Object.keys(protocol.options)),
      ...storage,
    };
    const { data, rejoinsEmpty } = getFaultModel(protocol, options);
    const recoversAll = data === 'disk' && rejoinsEmpty === true;
    return {
      target: replicaTarget({ protocol: protocol.name, options }),
      protocol: protocol.name,
      revision: protocol.revision,
      modes: protocol.modes ?? [],
      options: Object.keys(protocol.options),
      knobs: listServerSettings(protocol),
      volatile: !recoversAll,
      ...(recoversAll && { recoversAll }),
      trustedClient: true,
      strictWorkloads: true,
      independentKeys: true,
      sharedLog: LOG_PROTOCOLS.some((name) => name === protocol.name),
      simulator: {
        capabilities: simCapabilities(protocol),
        classifyMessages: () => classifyMessages(protocol),
        drawConditions,
        open: openSimulated,
      },
      createTarget: (plan, run) => createTarget(plan, run, protocol),
      findBug: (name) => getBug(protocol, name),
      warnings: (plan) => [
        ...scheduleWarnings({ ...plan, options: { ...plan.options, ...storage } }, protocol),
        ...hiddenBugWarnings(plan, protocol),
      ],
      gatherTrace: ({ nodes, trace }, { name, ...run }) =>
        gatherTrace(nodes, trace, { ...run, keyPrefix: keyPrefix(name) }),
    };
  },
  restoreTarget: (options, secret) =>
    replicaTarget(
      options as unknown as ReplicaTargetOptions,
      secret as unknown as ReplicaIdentity | undefined,
    ),
} satisfies BuiltInStore<Subject>;

/** Returns the key prefix for a run. Each run has its own, so that it never reads the values of an earlier run. */
function keyPrefix(run: string): string {
  return `k${run}:`;
}

function createTarget(
  plan: Plan,
  { name, workload, traceDir, predecessor }: RunContext,
  protocol: Protocol,
): Target {
  const { mode, bugs, timing } = plan;
  // The predecessor is a target of this store too, so its secret is the identity that the restarted replicas must keep.
  const identity = predecessor && (getSecret(predecessor) as unknown as ReplicaIdentity);
  const options = {
    protocol: plan.protocol,
    ...(mode !== undefined && { mode: mode.name }),
    bugs,
    options: restoreOptions(protocol, plan.options, plan.revision),
    timeScale: timing.scale,
    ...(plan.regions !== undefined && { wideArea: true }),
    wire: { keyPrefix: keyPrefix(name), ...encodingForPlan(plan, workload) },
    ...(traceDir !== undefined && { traceDir }),
  };
  return replicaTarget(options, identity);
}

/** Lists the values other than the default that runs and hunts try for each option. */
function listServerSettings({ options }: Protocol): NonNullable<Subject['knobs']> {
  const serverSettings = Object.entries(options).map(([name, option]) => {
    const isSwitch = typeof option.default === 'boolean';
    const { others = isSwitch ? [!option.default] : [], isVariant = isSwitch } = option;
    return [name, others.map((value) => ({ options: [`${name}=${value}`], isVariant }))] as const;
  });
  return Object.fromEntries(serverSettings);
}

function scheduleWarnings(
  { faults, nodes, regions, options, revision }: Plan,
  protocol: Protocol,
): string[] {
  const survives = getFaultModel(protocol, restoreOptions(protocol, options, revision));
  // The kills in a sequence check at run time that another node has the data.
  const relevant = faults.filter(
    (fault) =>
      !killsNodes(fault) ||
      (survives.data === 'memory' && !(findSequence(fault) && fault.params['survivors'])),
  );
  // The constraints assume the default timeouts, so a schedule that was slowed down for regions is checked as drawn.
  const asDrawn = stretchFaults(relevant, 1 / regionTimeScale(regions));
  const violation = findViolation(asDrawn, nodes) && findViolation(relevant, nodes);
  return violation === undefined
    ? []
    : [`the schedule violates the protocol's assumptions: ${violation}`];
}

/**
 * Returns a warning for each injected bug that real replicas cannot expose, with a `hermes explore` command that
 * exposes it if there is one.
 */
function hiddenBugWarnings(plan: Plan, protocol: Protocol): string[] {
  if (isSimulated(plan)) return [];
  return protocol.bugs.flatMap(({ name, id, run, explore }) => {
    if (!plan.bugs.includes(name) || run?.cannot === undefined) return [];
    if (plan.nemesis.some((word) => word === run.unless)) return [];
    const hint =
      typeof explore === 'string'
        ? `. To see it, run hermes explore --config ${explore} --bug ${id}`
        : '';
    return [`${name} cannot be observed on real replicas: ${run.cannot}${hint}`];
  });
}
