/** Checks the documented requests and responses against the real clients and services. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { random } from '../../base/random.ts';
import { testDirectory } from '../../history/directory.case.ts';
import { createServices } from '../network/services.ts';
import { findResponseProblem } from '../../cluster/wire/node-protocol/schema.ts';
import type { WorkloadOptions } from '../workloads/workload.ts';
import type { SendRequest } from '../../cluster/wire/node-protocol/requests.ts';
import { WORKLOADS } from '../workloads/workloads.ts';
import { writePages } from './pages.ts';
import { SERVICE_REFERENCE } from './service-exchanges.ts';
import { WORKLOAD_REFERENCE } from './workload-exchanges.ts';

const OPTIONS: WorkloadOptions = {
  nodes: ['n1', 'n2'],
  concurrency: 4,
  keyCount: 3,
  maxTxnLength: 3,
  maxWritesPerKey: 4,
  consistencyModels: [],
  latencyMs: 0,
  topology: { n1: ['n2'], n2: ['n1'] },
};

test.each(WORKLOADS.map((workload) => [workload.name, workload] as const))(
  '%s: clients send the documented requests and accept the documented responses',
  async (name, workload) => {
    const { exchanges } = WORKLOAD_REFERENCE[name] ?? { exchanges: [] };
    const sent = new Set<unknown>();
    const send: SendRequest = (type, fields, form) => {
      const exchange = exchanges.find(({ request }) => request.type === type);
      const { request = {}, response = {} } = exchange ?? {};
      const same = Object.keys({ type, ...fields }).join() === Object.keys(request).join();
      sent.add(same ? (findResponseProblem(response, form) ?? type) : { type, ...fields });
      return Promise.resolve(response);
    };
    const client = workload.connect(send, 'n1', OPTIONS);
    await client.setup?.();
    const requests = workload.requests(OPTIONS);
    for (let i = 0; i < 300; i++) {
      const requester = { client: i % 4, process: i % 4, atMs: i };
      const op = requests.next(random(`${name} ${i}`), requester);
      // Errors are expected: the example response is for another transaction, and a crashed client throws.
      await client.invoke(op).catch(() => {});
    }
    expect(sent).toEqual(new Set(exchanges.map(({ request }) => request.type)));
  },
);

test.each(
  SERVICE_REFERENCE.flatMap(({ names, exchanges }) => names.map((n) => [n, exchanges] as const)),
)('%s responds as documented', (name, exchanges) => {
  // A random replica serves each request, so some seed gives the documented response.
  const responses = Array.from({ length: 50 }, (_, seed) => {
    const service = createServices(random(`${seed}`)).get(name);
    return exchanges.map(({ request }) => service?.handle('n1', request));
  });
  expect(responses).toContainEqual(exchanges.map(({ response }) => response));
});

const dir = testDirectory();
test('overwrites its own pages but no other files', () => {
  expect(writePages(dir)).toHaveLength(2);
  writePages(dir);
  writeFileSync(join(dir, 'workloads.md'), '# Mine\n');
  expect(() => writePages(dir)).toThrow(/workloads.md already exists/);
});
