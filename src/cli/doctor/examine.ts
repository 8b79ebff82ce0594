/** Everything that `hermes doctor` says of a machine. Takes about half a second; leaves nothing behind. */
import type { Finding } from './finding.ts';
import { examineContainers } from './containers.ts';
import { examineHosts } from './hosts.ts';
import { examineMachine } from './machine.ts';
import { examineNamespaces } from './namespaces.ts';
import { examineProcesses } from './processes.ts';
import { examinePrograms } from './programs.ts';
import { examineStateFolder } from './state-folder.ts';

const RUNTIMES = ['process', 'netns', 'docker'];

export interface Examination {
  /** True: everything is there that all clusters need. */
  readonly ready: boolean;
  /** Names of the runtimes that work here. */
  readonly runtimes: readonly string[];
  readonly findings: readonly Finding[];
}

/** Measures. Never throws: whatever goes wrong is a finding. `hosts`: other machines to look at. */
export async function examine(hosts: readonly string[] = []): Promise<Examination> {
  const machine = examineMachine();
  // The disk and loopback are timed while no other examination runs.
  const state = await examineStateFolder();
  const processes = process.platform === 'win32' ? [] : await examineProcesses();
  const [namespaces, containers, programs, others] = await Promise.all([
    examineNamespaces(),
    examineContainers(),
    examinePrograms(),
    examineHosts(hosts),
  ]);
  const here = [...machine, ...state, ...processes, ...namespaces, ...containers, ...programs];
  const findings = [...here, ...others];
  return {
    ready: findings.every((finding) => finding.works || !finding.needed),
    runtimes: RUNTIMES.filter((name) => findings.some((f) => f.name === name && f.works)),
    findings,
  };
}
