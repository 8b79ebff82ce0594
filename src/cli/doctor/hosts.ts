/** Examines other machines for clusters (`--hosts`). Installs nothing there: the first run does that. */
import { UserError } from '../../base/user-error.ts';
import { askHost, type Seen } from '../../harness/cluster/hosts/look-at-hosts.ts';
import { netnsTrouble } from '../../harness/cluster/netns/probe.ts';
import { fails, type Finding, works } from './finding.ts';

export function examineHosts(names: readonly string[]): Promise<Finding[]> {
  return Promise.all(names.map(examineHost));
}

async function examineHost(name: string): Promise<Finding> {
  try {
    const said = await askHost(name, true);
    if ('host' in said) return found(said);
    const node = said.node ? 'no Node 22.13 or later, which it gets from here' : 'Node is there';
    const text = `${said.system} on ${said.machine}, ${node}; the first run puts hermes there`;
    return works('hosts', name, text);
  } catch (error) {
    const { message, hint } =
      error instanceof UserError ? error : new UserError((error as Error).message);
    return fails('hosts', name, message.replace(/\.$/, ''), hint ?? `Try: ssh ${name} true`);
  }
}

function found({ host, packets }: Seen): Finding {
  const trouble = packets && netnsTrouble(packets);
  if (trouble !== undefined)
    return fails(
      'hosts',
      host.name,
      `runs nodes as plain processes; no faults of packets: ${trouble.why}`,
      trouble.mend,
    );
  const by = host.netns?.sudo === true ? ', by sudo' : '';
  return works('hosts', host.name, `runs nodes, each with a network of its own${by}`);
}
