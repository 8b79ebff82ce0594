/** Finds the members of a project that store data but are not in `--address`, so that `settled` can check them too. */
import { raceAbort } from '../base/aborted.ts';
import type { NodeName } from '../base/operation.ts';
import { abortAfter, retry } from '../base/timers.ts';
import { LIST_SOCKETS, parseListeningPorts } from './listening-ports.ts';
import type { SupervisorClient } from './supervisor/supervisor-client.ts';
import type { Target } from './target.ts';
import { LoginError } from './target/login-error.ts';
import type { NodeInfo } from './target/node-info.ts';

type Supervisor = Pick<SupervisorClient, 'call'>;

const POLL_MS = 250;
/** Limits the wait if the addressed nodes never settle. */
const MAX_IDLE_PERIODS = 5;

export interface DataMembers {
  readonly reached: readonly NodeInfo[];
  /** The members that rejected the login or did not settle in time, such as arbitrators and other kinds of services. */
  readonly skipped: readonly NodeName[];
}

/**
 * Waits until `settled` accepts each member, or the cluster has made no progress for `idleMs`. It must run before the
 * first fault, because afterwards a member that is receiving a state transfer looks like one that never serves clients.
 */
export async function findDataMembers(
  target: Pick<Target, 'settled'>,
  infos: readonly NodeInfo[],
  supervisor: Supervisor,
  idleMs: number,
  stopping: AbortSignal,
): Promise<DataMembers> {
  const members = await addressOthers(infos, supervisor);
  const idle = new AbortController();
  const timer = setTimeout(() => idle.abort(), idleMs);
  const signal = AbortSignal.any([idle.signal, abortAfter(MAX_IDLE_PERIODS * idleMs), stopping]);
  const check = async (member: NodeInfo): Promise<void> => {
    await Promise.resolve(target.settled?.(infos, signal)).catch((error: unknown) => {
      // The cluster is still forming, for example because an addressed node is the donor of a state transfer.
      timer.refresh();
      throw error;
    });
    await target.settled?.([...infos, member], signal);
    timer.refresh();
  };
  const isFinal = (error: unknown): boolean => error instanceof LoginError;
  const results = await Promise.allSettled(
    members.map((member) =>
      retry(() => raceAbort(check(member), signal), isFinal, { intervalMs: POLL_MS, signal }),
    ),
  );
  clearTimeout(timer);
  const reached = members.filter((_, i) => results[i]?.status === 'fulfilled');
  const skipped = members.filter((member) => !reached.includes(member));
  return { reached, skipped: skipped.map(({ name }) => name) };
}

/**
 * Uses the port of `--address` if the member's group listens on it, and otherwise the lowest port of all data members.
 * A joining member's own lowest port may be that of its state transfer, which a client's connection would break.
 */
async function addressOthers(
  infos: readonly NodeInfo[],
  supervisor: Supervisor,
): Promise<NodeInfo[]> {
  const { run, service } = infos[0] as NodeInfo;
  const { layout, nodes } = await supervisor.call('describe', {});
  const stores = nodes.filter(
    ({ name, state }) => state !== 'down' && layout?.data?.includes(name),
  );
  const others = stores.filter(({ name }) => !infos.some((info) => info.name === name));
  if (service === undefined || others.length === 0) return [];
  const listening = await Promise.all(
    stores.map(async ({ name }) => {
      const sockets = supervisor.call('exec', { node: name, argv: LIST_SOCKETS });
      return { name, ports: parseListeningPorts(await sockets.catch(() => '')) };
    }),
  );
  const [lowest = service.port] = listening.flatMap(({ ports }) => ports).toSorted((a, b) => a - b);
  return others.map((member) => {
    const group = layout?.groups.find((each) => each.includes(member.name)) ?? [member.name];
    const hasSamePort = listening.some(
      ({ name, ports }) => group.includes(name) && ports.includes(service.port),
    );
    const port = hasSamePort ? service.port : lowest;
    return { ...member, run, service: { ...service, host: member.name, port } };
  });
}
