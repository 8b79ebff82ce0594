/** Tries the entries of a template before the run, so that a mistake in it is not reported as an anomaly of the store. */
import { setTimeout as sleep } from 'node:timers/promises';
import { LoginError, type NodeInfo, UserError } from '../../../src/cluster/target-api.ts';
import { rethrowCertificateAlert } from '../../shared/dial-tls.ts';
import { reportRetry } from '../../shared/retry.ts';
import { describeResponse, type HttpResponse, interpret, selectVersion } from './exchange.ts';
import type { Arguments, Store } from './store.ts';
import { type Entry, type EntryName, findCreatingEntry, type Template } from './template.ts';

/**
 * How long `setup` waits. A cluster in Compose may still be forming, whereas one that was already running most likely
 * fails because of the template. Both are shorter than the runner's timeout, so that the error names the entry.
 */
const SETUP_MS = { compose: 55_000, running: 10_000 };
const PROBE_TIMEOUT_MS = 3_000;
const PROBE_INTERVAL_MS = 100;
const PROBE_VALUE = 1;
/** No workload uses this key. */
export const PROBE_KEY = 'probe';

/** Sends an entry's request for the probe's key, and closes the store. */
export async function probe(
  store: Store,
  entry: Entry,
  signal: AbortSignal,
  args: Partial<Arguments> = {},
): Promise<HttpResponse> {
  const timeout = AbortSignal.timeout(PROBE_TIMEOUT_MS);
  const response = await store
    .send(
      entry,
      { key: PROBE_KEY, value: PROBE_VALUE, ...args },
      AbortSignal.any([signal, timeout]),
    )
    .catch((error: Error) =>
      rethrowCertificateAlert(timeout.aborted ? new Error('no response') : error),
    )
    .finally(() => store.close());
  const listed = [...entry.rejected, ...entry.absent, ...entry.mismatch];
  const { status } = response;
  if ((status !== 401 && status !== 403) || listed.some((each) => each.status === status))
    return response;
  throw new LoginError(
    `the store rejected the login: ${describeResponse(response)}`,
    'Check the user and password in the URL, and the token or the headers of the template.',
  );
}

/** Waits until a write and a read have succeeded, each on any node, and then checks that conditions are enforced. */
export async function tryEntries(
  nodes: readonly NodeInfo[],
  open: (node: NodeInfo) => Store,
  { entries }: Template,
  signal: AbortSignal,
): Promise<void> {
  const isCompose = nodes[0]?.service !== undefined;
  const deadline = performance.now() + (isCompose ? SETUP_MS.compose : SETUP_MS.running);
  let turn = 0;
  /** Repeats a step on one node after another until it resolves. */
  const persist = async <T>(name: EntryName, step: (node: NodeInfo) => Promise<T>): Promise<T> => {
    let last = 'no response';
    for (; ; turn++) {
      const node = nodes[turn % nodes.length] as NodeInfo;
      try {
        return await step(node);
      } catch (error) {
        // A node that is still forming counts as ready, so a Compose project may not have created the user yet.
        if (error instanceof LoginError && (!isCompose || performance.now() > deadline))
          throw error;
        const { message } = error as Error;
        if (!signal.aborted) last = `${node.name}: ${message}`;
      }
      if (signal.aborted || performance.now() > deadline) break;
      reportRetry(signal, last);
      await sleep(PROBE_INTERVAL_MS);
    }
    const { method, path } = entries[name] as Entry;
    throw new UserError(
      `"${name}" (${method} ${path}) did not succeed on any node. ${last}`,
      'Check that entry of the template, and that the cluster has formed.',
    );
  };
  const send = async (node: NodeInfo, name: EntryName, args?: Partial<Arguments>): Promise<void> =>
    void interpret(
      entries[name] as Entry,
      await probe(open(node), entries[name] as Entry, signal, args),
    );
  const succeeds = (name: EntryName, args?: Partial<Arguments>): Promise<boolean> =>
    persist(name, (node) =>
      send(node, name, args).then(
        () => true,
        (error: Error) => (error.message === 'mismatch' ? false : Promise.reject(error)),
      ),
    );
  const read = async (node: NodeInfo): Promise<string> => {
    const entry = entries.read as Entry;
    const response = await probe(open(node), entry, signal);
    if (interpret(entry, response) === null)
      throw new Error(`it did not return the written value: ${describeResponse(response)}`);
    return entry.version === undefined ? '' : selectVersion(entry, response);
  };

  const creating = findCreatingEntry(entries) as EntryName;
  await succeeds(creating);
  await persist('read', read);
  if ('create' in entries && (await succeeds('create')))
    throw conditionError('create', 'succeeded although the key existed', 'its condition');
  let value = PROBE_VALUE;
  for (const name of (['cas', 'write'] as const).filter((each) => entries[each]?.isVersioned)) {
    // An attempt without a response may have taken effect, so each attempt reads the version again.
    const version = await persist(name, async (node) => {
      const current = await read(node);
      await send(node, name, { expected: value, value: ++value, version: current });
      return current;
    });
    if (await succeeds(name, { expected: value, value: ++value, version }))
      throw conditionError(name, 'succeeded with an outdated version', 'how it passes {version}');
  }
  // The runner's initial check of `cas` starts from an absent key, so it cannot run without a `create` entry.
  const comparesValues = entries.cas?.isVersioned === false && creating === 'write';
  for (const expected of comparesValues ? [-PROBE_VALUE, PROBE_VALUE] : []) {
    const succeeded = await succeeds('cas', { expected });
    if (succeeded === (expected === PROBE_VALUE)) continue;
    const result = succeeded ? 'succeeded' : 'reported a mismatch';
    const state = `the key held ${PROBE_VALUE} and {expected} was ${expected}`;
    throw conditionError('cas', `${result} although ${state}`, 'how it passes {expected}');
  }
  for (const name of ['delete', 'purge'] as const)
    if (entries[name]?.isVersioned === false) await succeeds(name);
}

function conditionError(name: EntryName, what: string, suspect: string): UserError {
  return new UserError(
    `"${name}" ${what}.`,
    `Check the path of that entry of the template, ${suspect}, and its "mismatch" field.`,
  );
}
