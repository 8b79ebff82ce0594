/** Turns the result of `probeNetns` into findings about network namespaces and packet faults. */
import type { NetworkFeature } from '../../cluster/netns/abilities.ts';
import {
  findNetnsBlocker,
  probeNetns,
  checkUserNamespaces,
  type NetnsProbe,
} from '../../cluster/netns/probe.ts';
import { failed, passed, type Finding } from './finding.ts';

/** Maps each network feature to the name of its finding and the description shown if it works. */
const FAULTS: Readonly<
  Partial<Record<NetworkFeature, readonly [name: string, description: string]>>
> = {
  loss: ['loss', 'random and burst packet loss work (iptables statistic match)'],
  disconnect: ['disconnect', 'connections can be reset (ss -K)'],
  copies: ['iptables-tee', 'packets can be duplicated'],
  htb: ['tc-htb', 'traffic can be classified by peer'],
  rate: ['tc-tbf', 'a single link can be rate-limited'],
  netem: ['tc-netem', 'packets on a single link can be delayed, reordered and corrupted'],
};

export async function examineNamespaces(): Promise<Finding[]> {
  const probe = await probeNetns();
  const problem = findNetnsBlocker(probe);
  const cluster =
    problem === undefined
      ? passed('clusters', 'netns', `one network namespace per node, ${describePrivilege(probe)}`)
      : failed('clusters', 'netns', problem.reason, problem.fix);
  // If namespaces are unavailable, the individual faults are not listed.
  if (probe.privilege === null) return [cluster];
  const others = probe.privilege === 'root' ? [await checkUnprivileged()] : [];
  return [cluster, ...others, ...faultFindings(probe)];
}

/** Root can create namespaces even where other users cannot, so the unprivileged case is probed separately. */
async function checkUnprivileged(): Promise<Finding> {
  const problem = await checkUserNamespaces();
  return problem === undefined
    ? passed('clusters', 'user-namespaces', 'unprivileged users can use netns too')
    : failed(
        'clusters',
        'user-namespaces',
        `unavailable to unprivileged users: ${problem.reason}`,
        problem.fix,
      );
}

function describePrivilege({ privilege }: NetnsProbe): string {
  return privilege === 'root' ? 'created as root' : 'created without root, in a user namespace';
}

function faultFindings(probe: NetnsProbe): Finding[] {
  const { drop } = probe.abilities;
  const cut =
    drop === true
      ? passed('faults', 'iptables', `${probe.iptables}: links can be cut and healed`)
      : failed('faults', 'iptables', drop.reason, drop.fix);
  const others = Object.entries(FAULTS).map(([ability, [name, description]]) => {
    const support = probe.abilities[ability as NetworkFeature];
    return support === true
      ? passed('faults', name, description)
      : failed('faults', name, support.reason, support.fix);
  });
  return [cut, ...others];
}
