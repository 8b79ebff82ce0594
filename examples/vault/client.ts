/** A client of Vault's key-value engine, version 2. It authenticates with the token from the initialization. */
import { Definite, type NodeInfo, type Op, Unavailable, type Value } from '../../src/api.ts';

export async function invoke(node: NodeInfo, { f, key, value }: Op, signal: AbortSignal) {
  const path = `secret/data/${node.run}/${key}`;
  if (f === 'write') {
    await call(node, 'POST', path, { data: { value } }, signal);
    return undefined;
  }
  const current = await read(node, path, signal);
  if (f === 'read') return current.value;
  const [expected, next] = value as Value[];
  if (current.value !== expected) throw new Definite('mismatch');
  const body = { options: { cas: current.version }, data: { value: next } };
  await call(node, 'POST', path, body, signal);
  return undefined;
}

async function read(node: NodeInfo, path: string, signal: AbortSignal) {
  // A failed read has no effect, so the compare-and-set that it begins has none either.
  const { data } = await call(node, 'GET', path, undefined, signal).catch((error: Error) => {
    throw error instanceof Unavailable ? error : new Unavailable(error.message);
  });
  return { value: (data?.data.value ?? null) as Value, version: data?.metadata.version ?? 0 };
}

/** Returns the body of the response, which has no `data` if a key is absent. */
export async function call(
  { host, port, clusterState }: NodeInfo,
  method: string,
  path: string,
  body: object | undefined,
  signal: AbortSignal,
) {
  const response = await fetch(`http://${host}:${port}/v1/${path}`, {
    method,
    headers: { 'X-Vault-Token': clusterState.get('rootToken') ?? '' },
    body: body === undefined ? null : JSON.stringify(body),
    // A standby also redirects after forwarding has failed, when the leader may have applied the request.
    redirect: 'manual',
    signal,
  }).catch((error) => {
    throw error.cause?.code === 'ECONNREFUSED' ? new Unavailable('connection refused') : error;
  });
  const text = await response.text();
  // The response for a missing mount has the same status as that for an absent key, but names an error.
  const isAbsent = method === 'GET' && response.status === 404 && text.includes('"errors":[]');
  if (response.ok || isAbsent) return JSON.parse(text || '{}');
  if (text.includes('check-and-set parameter did not match')) throw new Definite('conflict');
  throw new Error(`HTTP ${response.status}: ${text.trim()}`);
}
