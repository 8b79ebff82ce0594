/** Describes the system at a test's address. It has no client of its own, because the test's actions replace that. */
import { Definite } from '../../base/operation.ts';
import type { PlanRequest } from '../../runner/plan/plan-request.ts';
import type { NodeInfo } from '../../cluster/target/node-info.ts';
import type { Target } from '../../cluster/target.ts';
import { type AddressUrl, isUrl, parseAddressList } from '../../cluster/target/address.ts';
import { advertisedAddress } from '../../cluster/target/dial.ts';
import { getSpec, withSpec } from '../../cluster/target/target-spec.ts';
import { loadUrlTarget, readCertificates, toStoredFlags } from '../../cluster/target/url-target.ts';
import { HttpClient } from './http-client.ts';
import { Network } from './network.ts';
import type { TestSystem } from './test-system.ts';
import type { Address } from './user-client.ts';

/** A proxy responds with these statuses while the application behind it is still starting. */
const UNREADY_STATUSES: ReadonlySet<unknown> = new Set([502, 503, 504]);

export const CLIENTLESS = { name: 'application', operations: [], connect: rejectClient };

export async function createAddressTarget(request: PlanRequest, address: string): Promise<Target> {
  const { url } = parseAddressList(address);
  if (url === undefined) return { ...CLIENTLESS, ready: probePort };
  const flags = { ...request, address };
  if (url.scheme.client === 'http') {
    const located = await describeAddress(request);
    const ready: Target['ready'] = (node, signal) => probeHttp(node, located, signal);
    return withSpec(
      { ...CLIENTLESS, ready },
      { kind: 'url', name: 'http', flags: toStoredFlags(flags) },
    );
  }
  // The client for the URL's scheme knows when a database is ready and which node leads, but must create no data.
  const store = await loadUrlTarget(flags);
  const target: Target = {
    ...CLIENTLESS,
    name: store.name,
    ready: store.ready.bind(store),
    ...(store.leader && { leader: store.leader.bind(store) }),
  };
  return withSpec(target, getSpec(store));
}

/** Says how the clients of each node send HTTP requests. The nodes of a target are assumed to serve plain HTTP. */
export async function describeAddress(
  request: PlanRequest,
  kind: TestSystem['kind'] = 'other',
): Promise<Address> {
  const { address } = request;
  const url = isUrl(address) ? parseAddressList(address).url : undefined;
  const tls = await readCertificates({ ...request, address: '' }, url?.scheme.tls === true);
  const isHttp = kind !== 'library' && (url === undefined || url.scheme.client === 'http');
  // A node that hermes starts on this machine is addressed by its name, which `Network` resolves.
  const isNamed = address === undefined || kind === 'processes';
  return { tls, locate: (node) => (isHttp ? toBaseUrl(node, url, isNamed, tls) : undefined) };
}

function toBaseUrl(
  node: NodeInfo,
  url: AddressUrl | undefined,
  isNamed: boolean,
  tls: Address['tls'],
): URL {
  const { host, port } = isNamed ? { ...node, host: node.name } : advertisedAddress(node);
  const base = new URL(
    `http${tls ? 's' : ''}://${host.includes(':') ? `[${host}]` : host}:${port}`,
  );
  base.pathname = url?.path ?? '';
  base.username = encodeURIComponent(url?.user ?? '');
  base.password = encodeURIComponent(url?.password ?? '');
  base.search = new URLSearchParams(url?.parameters).toString();
  return base;
}

async function probePort(node: NodeInfo, signal: AbortSignal): Promise<void> {
  (await new Network([node]).connect(advertisedAddress(node), signal)).destroy();
}

async function probeHttp(
  node: NodeInfo,
  { tls, locate }: Address,
  signal: AbortSignal,
): Promise<void> {
  const client = new HttpClient(new Network([node]), tls);
  const request = { method: 'GET', url: locate(node) as URL, body: undefined, headers: {}, signal };
  await client
    .send(request)
    .catch((error: Error & { readonly status?: number }) => {
      if (error.status === undefined || UNREADY_STATUSES.has(error.status)) throw error;
    })
    .finally(() => client.close());
}

function rejectClient(): Promise<never> {
  return Promise.reject(new Definite('the address of a test has no client of its own'));
}
