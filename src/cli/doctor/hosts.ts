/** Checks whether the remote hosts of `--hosts` can run nodes. Nothing is installed on them until the first run. */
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
    const node = said.node
      ? 'Node 22.13 or later is missing and will be copied from this machine'
      : 'Node is installed';
    const text = `${said.system} on ${said.machine}, ${node}; the first run will install hermes`;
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
      `runs nodes as plain processes; packet faults are unavailable: ${trouble.reason}`,
      trouble.fix,
    );
  const by = host.netns?.sudo === true ? ', using sudo' : '';
  return works('hosts', host.name, `runs each node in its own network namespace${by}`);
}
