/**
 * Checks whether this machine can run a cluster in network namespaces. Instead of guessing from versions, it creates,
 * cuts, heals and removes a small network exactly as for a real cluster, which takes about 0.3 s. Each failure is
 * reported with its error and a suggested fix.
 */
import { readFileSync } from 'node:fs';
import { extname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { fromKeys } from '../../base/from-keys.ts';
import {
  NETWORK_FEATURES,
  type NetworkFeature,
  type FeatureProbe,
  WITHOUT_IPTABLES,
} from './abilities.ts';
import type { IptablesName } from './site.ts';
import { findTool, runTool } from './tool.ts';
import { currentPrivilege, unshareCommand, type Privilege } from './unshare.ts';

/** A failed check, with one sentence each for the reason and the suggested fix. */
export interface Problem {
  readonly reason: string;
  readonly fix: string;
}

export interface NetnsProbe {
  /** The privilege with which namespaces can be created. If it is null, no feature is available. */
  readonly privilege: Privilege | null;
  /** The iptables variant that can drop packets, or null if none can. */
  readonly iptables: IptablesName | null;
  readonly abilities: Readonly<Record<NetworkFeature, true | Problem>>;
}

/**
 * The kernel features that packet faults require. `netem` delays, reorders, corrupts and duplicates packets, `rate` limits
 * a single link, and `copies` duplicates packets with an iptables rule.
 */
export const PACKET_FEATURES = ['loss', 'disconnect', 'netem', 'rate', 'copies'] as const;

/** Maps each kernel feature that packet faults need to true, or to the reason why the feature is unavailable. */
export type PacketSupport = Readonly<Record<(typeof PACKET_FEATURES)[number], true | string>>;

/** Extracts the packet features from the result of a namespace probe. */
export function getPacketSupport({ abilities }: NetnsProbe): PacketSupport {
  return fromKeys(PACKET_FEATURES, (support) => {
    const ability = abilities[support];
    return ability === true || ability.reason;
  });
}

/** Returns the problem that prevents netns clusters from running, if any. */
export function findNetnsBlocker(probe: NetnsProbe): Problem | undefined {
  const { network, drop } = probe.abilities;
  if (network !== true) return network;
  return drop === true ? undefined : drop;
}

/** Runs the probe. Failures are reported in the result rather than thrown. */
export async function probeNetns(): Promise<NetnsProbe> {
  const missing = missingPrograms();
  if (missing !== undefined) return unavailable(missing);
  const current = currentPrivilege();
  const privileges: Privilege[] =
    current === 'root' ? ['root', 'user-namespace'] : ['user-namespace'];
  let first: Problem | undefined;
  for (const privilege of privileges) {
    const probeResult = await measure(privilege);
    if ('reason' in probeResult) first ??= probeResult;
    else return withFixes(privilege, probeResult);
  }
  return unavailable(first as Problem);
}

/** The programs that the netns runtime needs, by Debian package. */
const PROGRAMS: Readonly<Record<string, readonly string[]>> = {
  'util-linux': ['unshare', 'nsenter', 'mount'],
  iproute2: ['ip', 'ss', 'tc'],
  iptables: ['iptables-restore', 'iptables-save'],
};

function missingPrograms(): Problem | undefined {
  if (process.platform !== 'linux') {
    const reason = 'network namespaces require Linux';
    return { reason, fix: 'Use --runtime process, whose link proxy needs no privileges.' };
  }
  const names = Object.values(PROGRAMS)
    .flat()
    .filter((name) => !findTool(name));
  if (names.length === 0) return undefined;
  const packages = Object.keys(PROGRAMS)
    .filter((each) => PROGRAMS[each]?.some((name) => names.includes(name)))
    .join(' ');
  return {
    reason: `not installed: ${names.join(', ')}`,
    fix: `Install them (on Debian: apt-get install ${packages}).`,
  };
}

/**
 * Returns the problem that prevents unprivileged users from creating namespaces, if any. Only root needs this check,
 * because `probeNetns` already covers it for other users. It works only on Linux.
 */
export async function checkUserNamespaces(): Promise<Problem | undefined> {
  if (currentPrivilege() !== 'root') return undefined;
  const nobody = ['setpriv', '--reuid', '65534', '--regid', '65534', '--clear-groups', '--'];
  try {
    await runTool([...nobody, ...unshareCommand('user-namespace', ['true'])]);
    return undefined;
  } catch (error) {
    return { reason: (error as Error).message, fix: suggestNamespaceFix('user-namespace') };
  }
}

/**
 * The timeout of the namespace probe, which normally takes 0.3 s, but much longer on an emulated or very busy machine.
 */
const PROBE_TIMEOUT_MS = 40_000;

async function measure(privilege: Privilege): Promise<FeatureProbe | Problem> {
  const entry = fileURLToPath(new URL(`./abilities${extname(import.meta.url)}`, import.meta.url));
  try {
    const command = unshareCommand(privilege, [process.execPath, entry]);
    const result = JSON.parse(
      await runTool(command, { timeoutMs: PROBE_TIMEOUT_MS }),
    ) as FeatureProbe;
    if (result.abilities.network !== true) throw new Error(result.abilities.network);
    return result;
  } catch (error) {
    return { reason: (error as Error).message, fix: suggestNamespaceFix(currentPrivilege()) };
  }
}

/**
 * Suggests a fix for a failure to create namespaces. For unprivileged users the cause is usually a sysctl. For root it
 * is usually a container with reduced capabilities.
 */
function suggestNamespaceFix(privilege: Privilege): string {
  if (privilege === 'root')
    return 'Root lacks some capabilities here. If this is a container, start it with --cap-add SYS_ADMIN --cap-add NET_ADMIN --security-opt apparmor=unconfined.';
  const sysctls: readonly (readonly [string, string, string])[] = [
    ['kernel/unprivileged_userns_clone', '0', '1'],
    ['kernel/apparmor_restrict_unprivileged_userns', '1', '0'],
    ['user/max_user_namespaces', '0', '10000'],
  ];
  for (const [path, blockingValue, requiredValue] of sysctls) {
    if (readSysctl(path) === blockingValue)
      return `As root: sysctl ${path.replaceAll('/', '.')}=${requiredValue}, or run as root.`;
  }
  return 'Run as root, or enable user namespaces. In a container, enable them with --security-opt seccomp=unconfined --security-opt systempaths=unconfined.';
}

function readSysctl(path: string): string | undefined {
  try {
    return readFileSync(`/proc/sys/${path}`, 'utf8').trim();
  } catch {
    return undefined;
  }
}

const FIXES: Readonly<Record<NetworkFeature, string>> = {
  network: 'Fix network namespaces first.',
  drop: 'Load the kernel module nf_tables or ip_tables (as root: modprobe -a nf_tables ip_tables).',
  loss: 'Load the kernel module xt_statistic (as root: modprobe xt_statistic).',
  copies: 'Load the kernel module xt_TEE (as root: modprobe xt_TEE).',
  disconnect:
    'Use a kernel built with INET_DIAG_DESTROY. Without it, only the link proxy can reset connections.',
  rate: 'Load the kernel module sch_tbf (as root: modprobe sch_tbf).',
  htb: 'Load the kernel module sch_htb (as root: modprobe sch_htb).',
  netem:
    'Load the kernel module sch_netem if it is available (as root: modprobe sch_netem). Without it, the link proxy provides delays, but packets cannot be reordered or corrupted.',
};

function withFixes(privilege: Privilege, { iptables, abilities }: FeatureProbe): NetnsProbe {
  const explain = (feature: NetworkFeature): true | Problem => {
    const output = abilities[feature];
    const fix = output === WITHOUT_IPTABLES ? 'Fix iptables first.' : FIXES[feature];
    return output === true || { reason: output, fix };
  };
  return { privilege, iptables, abilities: fromKeys(NETWORK_FEATURES, explain) };
}

function unavailable(problem: Problem): NetnsProbe {
  return { privilege: null, iptables: null, abilities: fromKeys(NETWORK_FEATURES, () => problem) };
}
