/** Determines which faults a runtime can inject into a target, based on probe results. */
import { fromKeys } from '../base/from-keys.ts';
import type { Requirement } from '../nemesis/kind.ts';
import { NO_CLIENT_RESETS } from '../nemesis/kinds/disconnect.ts';
import { NO_CONTROLLERS } from '../nemesis/kinds/replace.ts';
import { NO_UPGRADE } from '../nemesis/kinds/upgrade.ts';
import { FAULT_KINDS, KINDS, listLeaderShapes } from '../nemesis/kinds.ts';
import type { Capabilities } from './system.ts';
import type { RuntimeOptions } from './runtime.ts';
import type { Target } from './target.ts';
import { linkCapabilities } from './netns/link-capabilities.ts';
import { PACKET_FEATURES, type PacketSupport } from './netns/probe.ts';
import { NO_CUSTOM_FAULTS } from '../nemesis/kinds/custom.ts';
import { isThirdParty } from '../base/deployment-facts.ts';

/** What a runtime can do to its nodes from outside their processes. Each field is true, or the reason why not. */
export interface MachineSupport {
  /** Data directories can be put on hermes's FUSE file system. */
  readonly mount: true | string;
  /** The files of a stopped node can be damaged. */
  readonly files: true | string;
  /** The clocks of a node's processes can be set. */
  readonly clock: true | string;
}

/** What a runtime's probes found. */
export interface Support {
  /** The packet features, or the reason why there are none. It is omitted if the nodes share this machine's loopback. */
  readonly packets?: PacketSupport | string;
  /** This is omitted if the runtime cannot reach the nodes' disks and clocks. */
  readonly machine?: MachineSupport;
  /** Whether the driver implements `replace`. */
  readonly hasControllers?: boolean;
  /** Further unsupported kinds and shapes of faults, each with the reason. */
  readonly limits?: Readonly<Record<string, string>>;
}

/** The remedy for nodes that share this machine's loopback. A run replaces it if the machine has no namespaces. */
export const USE_NETNS = 'use --runtime netns';

/** The reasons why packet faults are unavailable when nodes share one network stack. */
const LOOPBACK_PACKET_SUPPORT: Omit<PacketSupport, 'disconnect'> = {
  loss: `packets cannot be dropped on loopback; ${USE_NETNS}`,
  netem: `loopback cannot shape the packets of a single link; ${USE_NETNS}`,
  rate: 'all nodes share the loopback interface',
  copies: 'all nodes share the loopback interface',
};

const NO_RESETS = 'resetting their connections needs a kernel with INET_DIAG_DESTROY';
const NO_DISKS = "this runtime cannot reach the nodes' disks";

/** Returns, for every kind of fault, true or the reason why it is unsupported. */
export function computeCapabilities(
  target: Target,
  links: RuntimeOptions['links'],
  { packets, machine, limits, hasControllers }: Support,
): Capabilities {
  const { name, unable } = target;
  const kernel = typeof packets === 'object' ? packets : undefined;
  const features =
    typeof packets === 'string'
      ? fromKeys(PACKET_FEATURES, () => packets)
      : (packets ?? LOOPBACK_PACKET_SUPPORT);
  const proxy: true | string =
    links === 'proxy' ||
    (target.ports === undefined
      ? 'the link proxy is disabled (--links direct)'
      : `the nodes of ${name} connect to each other directly`);
  const viaProxy = (remedy: string): true | string => proxy === true || `${proxy}; ${remedy}`;
  const noNamespaces = typeof packets === 'string' ? packets : USE_NETNS;
  const { link, ...linkShapes } = linkCapabilities(features, proxy);
  const program = target.program !== undefined || 'hermes did not start the nodes';
  const support: Readonly<Record<Requirement, true | string>> = {
    program,
    shutdown: hasControllers === true ? 'pods stop gracefully with delete and rollout' : program,
    cut: kernel !== undefined || viaProxy(noNamespaces),
    reset: kernel?.disconnect === true || viaProxy(kernel === undefined ? noNamespaces : NO_RESETS),
    loss: features.loss,
    link,
    messages: target.frames === undefined ? `${name} does not describe its message framing` : proxy,
    faultPoints: !isThirdParty(target) || `${name} has no fault injection points`,
    mountedDisks: machine?.mount ?? NO_DISKS,
    dataFiles: machine?.files ?? NO_DISKS,
    members:
      target.members !== undefined ||
      (isThirdParty(target)
        ? `the target ${name} does not declare membership changes`
        : `${name} does not support membership changes`),
    upgrades: NO_UPGRADE,
    testFile: NO_CUSTOM_FAULTS,
    controllers: hasControllers === true || NO_CONTROLLERS,
  };
  const kinds = fromKeys(FAULT_KINDS, (kind) => unable?.[kind] ?? support[KINDS[kind].needs]);
  const noLeader =
    target.leaderOnly === true ? `${name} does not define leader()` : `${name} has no leader`;
  const monotonic = `${name} does not declare that its monotonic clock may move`;
  return {
    ...kinds,
    ...(kinds.kill !== true && { 'partition:restart': kinds.kill }),
    ...linkShapes,
    'disconnect:clients': NO_CLIENT_RESETS,
    ...(target.leader === undefined && fromKeys(listLeaderShapes(FAULT_KINDS), () => noLeader)),
    // Without injection points, these faults are injected from outside the processes.
    ...(machine !== undefined &&
      isThirdParty(target) && {
        disk: unable?.disk ?? machine.mount,
        clock: unable?.clock ?? machine.clock,
        ...(target.monotonicJumps !== true && {
          'clock:bump': monotonic,
          'clock:drift': monotonic,
        }),
      }),
    ...limits,
  };
}

/** Marks the faults as unsupported whose disks a cluster did not open when it started. */
export function withoutClosedDisks(
  capabilities: Capabilities,
  target: Target,
  disks: RuntimeOptions['disks'],
): Capabilities {
  const reason = 'it needs a cluster that hermes fuzz starts for this fault';
  const closed = FAULT_KINDS.filter((kind) => {
    const needed = KINDS[kind].diskAccess?.(isThirdParty(target));
    return needed !== undefined && needed !== disks && disks !== 'mounted';
  });
  const supported = closed.filter((kind) => capabilities[kind] === true);
  return { ...capabilities, ...fromKeys(supported, () => reason) };
}
