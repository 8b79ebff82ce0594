/** Derives an operation's completion from the response that its client received. */
import type { Invocation, TestEvent } from '../history.ts';
import {
  MalformedResponse,
  ResponseTimeout,
  RpcError,
} from '../../cluster/wire/node-protocol/errors.ts';
import type { Client, MaelstromWorkload } from '../workloads/workload.ts';

export type Completion = Pick<TestEvent, 'type' | 'error' | 'exception'> & { value?: unknown };

export interface WorkloadClient {
  readonly workload: MaelstromWorkload;
  readonly client: Client;
}

/** Performs an operation. It never throws, because every error maps to a `fail` or `info` completion. */
export async function performOperation(
  { workload, client }: WorkloadClient,
  op: Invocation,
): Promise<Completion> {
  try {
    return { type: 'ok', value: await client.invoke(op) };
  } catch (error) {
    return classifyError(workload, op, error);
  }
}

function classifyError(
  { allErrorsIndeterminate, idempotent }: MaelstromWorkload,
  { f }: Invocation,
  error: unknown,
): Completion {
  const isSafeToFail = allErrorsIndeterminate !== true && idempotent.has(f);
  if (error instanceof ResponseTimeout)
    return { type: isSafeToFail ? 'fail' : 'info', error: 'net-timeout' };
  if (error instanceof RpcError) {
    const { kind, text = null } = error;
    const definite = isSafeToFail || (allErrorsIndeterminate !== true && kind.definite);
    return { type: definite ? 'fail' : 'info', error: [kind.name, text] };
  }
  const { message } = error as Error;
  if (error instanceof MalformedResponse) return { type: 'info', exception: message };
  return { type: 'info', error: message };
}
