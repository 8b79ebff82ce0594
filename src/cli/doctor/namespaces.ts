/** Turns the result of `probeNetns` into findings about network namespaces and packet faults. */
import type { Ability } from '../../harness/cluster/netns/abilities.ts';
import {
  netnsTrouble,
  probeNetns,
  userNamespaceTrouble,
  type NetnsProbe,
} from '../../harness/cluster/netns/probe.ts';
import { fails, works, type Finding } from './finding.ts';

/** Maps each network feature to the name of its finding and the description shown if it works. */
const FAULTS: Readonly<Partial<Record<Ability, readonly [name: string, says: string]>>> = {
  loss: ['loss', 'random and burst packet loss work (iptables statistic match)'],
  disconnect: ['disconnect', 'connections can be reset (ss -K)'],
  copies: ['iptables-tee', 'packets can be duplicated'],
  htb: ['tc-htb', 'traffic can be classified by peer'],
  rate: ['tc-tbf', 'a single link can be rate-limited'],
  netem: ['tc-netem', 'packets on a single link can be delayed, reordered and corrupted'],
};

export async function examineNamespaces(): Promise<Finding[]> {
  const probe = await probeNetns();
  const trouble = netnsTrouble(probe);
  const cluster =
    trouble === undefined
      ? works('clusters', 'netns', `one network namespace per node, ${who(probe)}`)
      : fails('clusters', 'netns', trouble.reason, trouble.fix);
  // If namespaces are unavailable, the individual faults are not listed.
  if (probe.privilege === null) return [cluster];
  const others = probe.privilege === 'root' ? [await otherUsers()] : [];
  return [cluster, ...others, ...faults(probe)];
}

/** Root can create namespaces even where other users cannot, so the unprivileged case is probed separately. */
async function otherUsers(): Promise<Finding> {
  const trouble = await userNamespaceTrouble();
  return trouble === undefined
    ? works('clusters', 'user-namespaces', 'unprivileged users can use netns too')
    : fails(
        'clusters',
        'user-namespaces',
        `unavailable to unprivileged users: ${trouble.reason}`,
        trouble.fix,
      );
}

function who({ privilege }: NetnsProbe): string {
  return privilege === 'root' ? 'created as root' : 'created without root, in a user namespace';
}

function faults(probe: NetnsProbe): Finding[] {
  const { drop } = probe.abilities;
  const cut =
    drop === true
      ? works('faults', 'iptables', `${probe.iptables}: links can be cut and healed`)
      : fails('faults', 'iptables', drop.reason, drop.fix);
  const others = Object.entries(FAULTS).map(([ability, [name, says]]) => {
    const found = probe.abilities[ability as Ability];
    return found === true
      ? works('faults', name, says)
      : fails('faults', name, found.reason, found.fix);
  });
  return [cut, ...others];
}
