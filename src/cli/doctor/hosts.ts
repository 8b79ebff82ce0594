/** Checks whether the remote hosts of `--hosts` can run nodes. Nothing is installed on them until the first run. */
import { UserError } from '../../base/user-error.ts';
import { queryHost, type ProbedHost } from '../../cluster/hosts/prepare-hosts.ts';
import { findNetnsBlocker } from '../../cluster/netns/probe.ts';
import { failed, type Finding, passed } from './finding.ts';

export function examineHosts(names: readonly string[]): Promise<Finding[]> {
  return Promise.all(names.map(examineHost));
}

async function examineHost(name: string): Promise<Finding> {
  try {
    const reply = await queryHost(name, true);
    if ('host' in reply) return describeHost(reply);
    const node = reply.node
      ? 'Node 26 or later is missing and will be copied from this machine'
      : 'Node is installed';
    const text = `${reply.system} on ${reply.machine}, ${node}; the first run will install hermes`;
    return passed('hosts', name, text);
  } catch (error) {
    const { message, hint } =
      error instanceof UserError ? error : new UserError((error as Error).message);
    return failed('hosts', name, message.replace(/\.$/, ''), hint ?? `Try: ssh ${name} true`);
  }
}

function describeHost({ host, packets }: ProbedHost): Finding {
  const problem = packets && findNetnsBlocker(packets);
  if (problem !== undefined)
    return failed(
      'hosts',
      host.name,
      `runs nodes as plain processes; packet faults are unavailable: ${problem.reason}`,
      problem.fix,
    );
  const sudoNote = host.netns?.sudo === true ? ', using sudo' : '';
  return passed('hosts', host.name, `runs each node in its own network namespace${sudoNote}`);
}
