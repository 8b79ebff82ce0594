/** Runs the checks of `hermes doctor`. They take about half a second and leave nothing behind. */
import type { Finding } from './finding.ts';
import { examineCompose, examineContainers } from './containers.ts';
import { examineExact } from './exact.ts';
import { examineHosts } from './hosts.ts';
import { examineKubernetes } from './kubernetes.ts';
import { examineMachine } from './machine.ts';
import { examineMachineFaults } from './machine-faults.ts';
import { examineNamespaces } from './namespaces.ts';
import { examineProcesses } from './processes.ts';
import { examinePrograms } from './programs.ts';
import { examineStateDirectory } from './state-directory.ts';

const RUNTIMES = ['process', 'netns', 'docker'];

export interface Examination {
  /** Whether every requirement for running a cluster is met. */
  readonly ready: boolean;
  /** The runtimes that work on this machine. */
  readonly runtimes: readonly string[];
  readonly findings: readonly Finding[];
}

/** Checks this machine and the given remote hosts. Errors are reported as findings rather than thrown. */
export async function examine(
  hosts: readonly string[] = [],
  context?: string,
  bootsGuest = false,
): Promise<Examination> {
  const machine = examineMachine();
  // The disk and loopback checks run alone so that other checks do not distort their timings.
  const state = await examineStateDirectory();
  const processes = process.platform === 'win32' ? [] : await examineProcesses();
  const [namespaces, machineFaults, containers, compose, programs, remoteFindings] =
    await Promise.all([
      examineNamespaces(),
      examineMachineFaults(),
      examineContainers(),
      examineCompose(),
      examinePrograms(),
      examineHosts(hosts),
    ]);
  const localFindings = [
    ...machine,
    ...state,
    ...processes,
    ...namespaces,
    ...machineFaults,
    ...containers,
    compose,
    await examineExact(bootsGuest),
    ...programs,
  ];
  const findings = [...localFindings, ...remoteFindings];
  if (context !== undefined) findings.push(await examineKubernetes(context));
  return {
    ready: findings.every((finding) => finding.works || !finding.needed),
    runtimes: RUNTIMES.filter((name) => findings.some((f) => f.name === name && f.works)),
    findings,
  };
}
