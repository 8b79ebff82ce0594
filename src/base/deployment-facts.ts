/**
 * Derives the facts about a deployment on which other code depends. Plans and results store the runtime as a name, such
 * as `netns`, `cluster NAME` or `address URL`, and only this module interprets it.
 */

/** The fields that a plan, the context of planning and the results have in common. */
interface Deployed {
  readonly runtime: string;
  readonly hosts?: readonly string[] | undefined;
  readonly services?: Services | undefined;
}

interface Services {
  readonly hasFixedSubnet?: boolean;
  readonly kubernetes?: { readonly existing?: boolean; readonly hasFixedNamespace?: boolean };
}

/** The kinds of runtimes whose nodes run before the test. Each is also the flag that locates them. */
const ATTACHED = ['address', 'cluster'];

/** Returns the kind of runtime, without the address or the name of a running cluster. */
export function getRuntimeKind({ runtime }: Deployed): string {
  return runtime.split(' ', 1)[0] as string;
}

/** Returns the flags that select the same runtime again, with `build` as its executable or image. */
export function toRuntimeFlags(deployed: Deployed, build: string | undefined): object {
  const kind = getRuntimeKind(deployed);
  return {
    [ATTACHED.includes(kind) ? kind : 'runtime']: deployed.runtime.replace(`${kind} `, ''),
    [kind === 'docker' ? 'image' : 'bin']: build,
  };
}

export function isSimulated({ runtime }: Deployed): boolean {
  return runtime === 'sim';
}

/** Whether hermes starts nothing, as with `--address`, and so cannot inject faults. */
export function isUnmanaged(deployed: Deployed): boolean {
  return getRuntimeKind(deployed) === 'address' || isLibrary(deployed);
}

export function isLibrary({ runtime }: Deployed): boolean {
  return runtime === 'library';
}

/** Whether the nodes were started without hermes, so that they may hold other data and keep that of the run. */
export function holdsUserData(deployed: Deployed): boolean {
  return isUnmanaged(deployed) || deployed.services?.kubernetes?.existing === true;
}

/** Whether the nodes ran before the test and continue after it, as those of `--cluster` do too. */
export function outlivesRun(deployed: Deployed): boolean {
  return holdsUserData(deployed) || ATTACHED.includes(getRuntimeKind(deployed));
}

/** Whether hermes chooses the nodes of each run, and starts them from the target's programs. */
export function ownsNodes(deployed: Deployed): boolean {
  return ![...ATTACHED, 'compose', 'kubernetes', 'processes', 'library'].includes(
    getRuntimeKind(deployed),
  );
}

/** Whether the run can observe the writes to the nodes' data directories without mounting them. */
export function seesDiskWrites(deployed: Deployed): boolean {
  return (
    deployed.hosts === undefined && ['process', 'netns', 'docker', 'sim'].includes(deployed.runtime)
  );
}

/** Whether every run gets its own nodes and network, so that concurrent runs cannot inject each other's faults. */
export function canRunInParallel(deployed: Deployed): boolean {
  const { hosts, services } = deployed;
  const { existing, hasFixedNamespace } = services?.kubernetes ?? {};
  if (existing || hasFixedNamespace || services?.hasFixedSubnet) return false;
  // Processes and libraries share whatever database they are configured to use.
  const sharing = [...ATTACHED, 'processes', 'library'];
  return hosts === undefined && !sharing.includes(getRuntimeKind(deployed));
}

/** Whether the target lacks fault injection points, so that clock and disk faults act from outside its processes. */
export function isThirdParty({ faults }: { readonly faults?: unknown }): boolean {
  return faults === undefined;
}
