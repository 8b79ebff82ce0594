/** Tests the server with real HTTP requests on a loopback port. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { mkdir, mkdtemp, readdir, symlink, writeFile } from 'node:fs/promises';
import type { AddressInfo } from 'node:net';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { testDirectory } from '../../history/directory.case.ts';
import { huntPage } from '../../report/hunt/hunt-page.ts';
import { hunt, HUNT_ID, RUN_ID } from '../../report/hunt/hunt.case.ts';
import { unpackRuns } from './archive.ts';
import { type RunningServer, listen } from './listen.ts';
import { runLinks } from '../../report/html/run-links.ts';
import { formatRunRows } from '../../report/run-list-text.ts';
import { StoredRuns } from './stored-runs.ts';

/** Creating thousands of files is slow on a busy machine. */
const SLOW = { timeout: 120_000 };

const all = testDirectory();
let dir = '';
let store = '';
let serving: RunningServer;
let port = 0;

beforeEach(async () => {
  dir = await mkdtemp(join(all, 'serve-'));
  store = join(dir, 'histories');
  await add('rmw/20261201T120000Z-1', { valid: true, ops: 5 });
  await add('rmw/20261202T120000Z-2', { valid: false, ops: 6 });
  await write('secret.txt', 'not for anybody');
  serving = await listen(
    { store, checkerPage: async () => '<p>checker', onError: () => undefined },
    0,
  );
  port = (serving.server.address() as AddressInfo).port;
});
afterEach(() => void serving.server.close());

async function write(path: string, text: string): Promise<void> {
  await mkdir(dirname(join(dir, path)), { recursive: true });
  await writeFile(join(dir, path), text);
}

async function add(run: string, results: object): Promise<void> {
  await write(`histories/${run}/history.jsonl`, '{"hermes":1}\n');
  await write(`histories/${run}/results.json`, JSON.stringify(results));
}

interface TestResponse {
  readonly status: number | undefined;
  readonly headers: Readonly<Record<string, unknown>>;
  readonly body: Buffer;
  readonly text: string;
}

/** Sends a request verbatim. `fetch` would normalize the path and set `Host` itself. */
function send(
  path: string,
  headers: Record<string, string> = {},
  form?: string,
): Promise<TestResponse> {
  const type = form === undefined ? {} : { 'content-type': 'application/x-www-form-urlencoded' };
  return new Promise((resolve, reject) => {
    const options = { port, path, agent: false, method: form === undefined ? 'GET' : 'POST' };
    request({ ...options, host: '127.0.0.1', headers: { ...type, ...headers } }, (response) => {
      const chunks: Buffer[] = [];
      response.on('data', (piece: Buffer) => chunks.push(piece));
      response.on('end', () => {
        const body = Buffer.concat(chunks);
        resolve({
          status: response.statusCode,
          headers: response.headers,
          body,
          text: String(body),
        });
      });
    })
      .on('error', reject)
      .end(form);
  });
}

const own = (): Record<string, string> => ({ origin: `http://127.0.0.1:${port}` });

/** Returns the runs in the order in which the page lists them. */
function listed(text: string): string[] {
  return Array.from(text.matchAll(/name="run" value="([^"]*)"/g), ([, id]) => id ?? '');
}

test('lists all runs, newest first, and filters by text and verdict', async () => {
  const { status, text } = await send('/');
  expect([status, listed(text)]).toEqual([
    200,
    ['rmw/20261202T120000Z-2', 'rmw/20261201T120000Z-1'],
  ]);
  expect(listed((await send('/?q=seed+1+RMW')).text)).toEqual(['rmw/20261201T120000Z-1']);
  expect(listed((await send('/?verdict=invalid')).text)).toEqual(['rmw/20261202T120000Z-2']);
  expect((await send('/?q=nothing')).text).toContain('No runs match');
  // The page references no other site.
  expect(text).not.toMatch(/(?:src|href|action)="(?:https?:)?\/\//);
});

test('lists Jepsen tests and marks corrupt runs as broken', async () => {
  const jepsen = 'histories/etcd/20261203T100000.000+0100';
  await write(`${jepsen}/history.edn`, '{:process 0, :type :invoke, :f :read, :value nil}\n');
  await write(`${jepsen}/results.edn`, '{:stats {:valid? true}, :valid? false}');
  await write('histories/set/20261204T120000Z-4/results.json', '{"valid": tr');
  await mkdir(join(store, 'set/20261205T120000Z-5'), { recursive: true });
  const runs = await new StoredRuns(store).all();
  expect(runs.slice(0, 3)).toMatchObject([
    { id: 'set/20261205T120000Z-5', broken: 'the history is missing' },
    { id: 'set/20261204T120000Z-4', broken: 'results.json is truncated' },
    { startedAt: '2026-12-03T09:00:00.000Z', workload: 'etcd', valid: false, foreign: true },
  ]);
  const { text } = await send('/?verdict=broken');
  expect(listed(text)).toHaveLength(2);
  expect(text).toContain('results.json is truncated');
  expect(formatRunRows(runs, undefined)[1]).toMatch(/^! broken .*results.json is truncated/);
});

test('a served report links to the list, and a saved one does not', async () => {
  const path = 'rmw/20261201T120000Z-1/report.html';
  await write(`histories/${path}`, runLinks([], 'report.html').text);
  expect((await send(`/runs/${path}`)).text).toContain('<a href="/">');
  expect((await send(`/runs/${path}?save`)).text).not.toContain('<a href="/">');
});

test('escapes the names and contents of runs', async () => {
  const name = 'x"><img src=x onerror=alert(1)>';
  await add(`${name}/20261206T120000Z-6`, { valid: true });
  const plan = { workload: { name: '<script>alert(2)</script>' }, system: '<b>' };
  await write(`histories/${name}/20261206T120000Z-6/plan.json`, JSON.stringify(plan));
  for (const path of [
    '/',
    '/?q=<script>',
    `/runs/${encodeURIComponent(name)}/20261206T120000Z-6/`,
  ]) {
    const { status, text } = await send(encodeURI(path).replaceAll('%25', '%'));
    expect(status, path).toBe(200);
    expect(text).not.toMatch(/<img src=x|<script>alert|<b> with|"><img/);
  }
});

test('serves the files of a run and nothing outside it', async () => {
  const run = '/runs/rmw/20261201T120000Z-1';
  expect((await send(`${run}/results.json`)).text).toBe('{"valid":true,"ops":5}');
  expect((await send(run)).headers).toMatchObject({ location: `${run}/` });
  expect((await send(`${run}/`)).text).toContain('results.json');
  await symlink(join(dir, 'secret.txt'), join(store, 'rmw/20261201T120000Z-1/link'));
  const outside = [
    '/../../../../secret.txt',
    '/%2e%2e/%2e%2e/%2e%2e/secret.txt',
    '/..%2f..%2f..%2fsecret.txt',
    '/link',
    '/%',
  ];
  for (const path of outside) {
    const { status, text } = await send(`${run}${path}`);
    expect([400, 404], path).toContain(status);
    expect(text).not.toContain('not for anybody');
  }
  // Untrusted scripts may run, but not with the server's origin.
  await write('histories/rmw/20261201T120000Z-1/report.html', '<script>fetch("/")</script>');
  const policy = String((await send(`${run}/report.html`)).headers['content-security-policy']);
  expect(policy).toMatch(/^sandbox allow-scripts[^;]*; default-src 'none'/);
  expect(policy).not.toContain('allow-same-origin');
});

test('rejects cross-site requests by host, origin or fetch metadata', async () => {
  const rejected: Record<string, string>[] = [
    { host: `evil.example:${port}` },
    { host: `localhost.evil.example:${port}` },
    { origin: 'http://evil.example' },
    { origin: 'null' },
    { origin: `http://localhost:${port + 1}`, host: `localhost:${port}` },
    { 'sec-fetch-site': 'cross-site', 'sec-fetch-mode': 'no-cors', 'sec-fetch-dest': 'script' },
    { 'sec-fetch-site': 'same-site', 'sec-fetch-mode': 'cors', 'sec-fetch-dest': 'empty' },
    { 'sec-fetch-site': 'cross-site', 'sec-fetch-mode': 'navigate', 'sec-fetch-dest': 'iframe' },
  ];
  for (const headers of rejected)
    expect([headers, (await send('/', headers)).status]).toEqual([headers, 403]);
  const opened = {
    'sec-fetch-site': 'cross-site',
    'sec-fetch-mode': 'navigate',
    'sec-fetch-dest': 'document',
  };
  for (const headers of [
    {},
    opened,
    { host: `localhost:${port}` },
    { host: `[::1]:${port}` },
    own(),
  ])
    expect([headers, (await send('/', headers)).status]).toEqual([headers, 200]);
  expect((await send('/')).headers).toMatchObject({
    'x-frame-options': 'DENY',
    'cross-origin-resource-policy': 'same-origin',
  });
});

test('removes only runs, and only after confirmation from its own page', async () => {
  const form = 'run=rmw%2F20261201T120000Z-1&run=..%2Fsecret.txt&run=rmw&run=';
  const confirmation = await send(`/remove?${form}`);
  expect(confirmation.text).toContain('Remove 1 run?');
  expect((await send('/remove', {}, form)).status).toBe(403);
  expect((await send('/remove', { origin: 'http://evil.example' }, form)).status).toBe(403);
  expect((await send('/remove', { ...own(), 'sec-fetch-site': 'cross-site' }, form)).status).toBe(
    403,
  );
  expect(await readdir(join(store, 'rmw'))).toHaveLength(2);
  expect((await send('/remove', own(), form)).status).toBe(303);
  expect(await readdir(join(store, 'rmw'))).toEqual(['20261202T120000Z-2', 'latest']);
  expect(await readdir(dir)).toContain('secret.txt');
});

test('shows the progress of an active run and does not remove it', async () => {
  const run = 'rmw/20261207T120000Z-7';
  const events = [
    { process: 0, type: 'invoke', f: 'read', time: 1e9 },
    { process: 0, type: 'ok', f: 'read', time: 2e9 },
    { process: 1, type: 'invoke', f: 'read', time: 2e9 },
    {
      process: 'nemesis',
      type: 'info',
      f: 'start kill',
      value: { id: 0, nodes: ['n1'], links: [] },
      time: 3e9,
    },
  ];
  const lines = events.map((event) => `${JSON.stringify(event)}\n`).join('');
  await write(
    `histories/${run}/plan.json`,
    JSON.stringify({ ops: 40, nodes: ['n1', 'n2'], seed: 7 }),
  );
  await write(`histories/${run}/history.jsonl`, `{"hermes":1}\n${lines}{"process":1,"ty`);
  const look = async (): Promise<string> =>
    (await send(`/runs/${run}/`)).text.replaceAll(/\s+/g, ' ');
  expect(await look()).toContain('2 of 40 operations in 3.00 s: ok 1,');
  expect(await look()).toContain('kill {n1}');
  const more = { process: 1, type: 'fail', f: 'read', time: 4e9 };
  await write(`histories/${run}/history.jsonl`, `{"hermes":1}\n${lines}${JSON.stringify(more)}\n`);
  expect(await look()).toContain('in 4.00 s: ok 1, mismatch 0, fail 1,');
  expect((await send('/remove', own(), `run=${encodeURIComponent(run)}`)).status).toBe(303);
  expect(await readdir(join(store, run))).toContain('plan.json');
});

test('compares exactly two runs', async () => {
  const a = 'run=rmw%2F20261201T120000Z-1';
  const b = 'run=rmw%2F20261202T120000Z-2';
  expect((await send(`/compare?${a}&${b}`)).status).toBe(200);
  expect((await send(`/compare?${a}`)).status).toBe(400);
});

test('exports a run that another store can import once', async () => {
  // Links in an untrusted archive are skipped.
  await symlink(join(dir, 'secret.txt'), join(store, 'rmw/20261202T120000Z-2/link'));
  const { body, headers } = await send('/pack?run=rmw%2F20261202T120000Z-2');
  expect(headers['content-disposition']).toBe(
    'attachment; filename="rmw-20261202T120000Z-2.tar.gz"',
  );
  const file = join(dir, 'run.tar.gz');
  await writeFile(file, body);
  const other = join(dir, 'other');
  expect(await unpackRuns(file, other)).toEqual([join(other, 'rmw/20261202T120000Z-2')]);
  expect(await new StoredRuns(other).all()).toMatchObject([{ seed: 2, valid: false, ops: 6 }]);
  expect(await readdir(join(other, 'rmw/20261202T120000Z-2'))).not.toContain('link');
  await expect(unpackRuns(file, other)).rejects.toThrow('already exists');
  await expect(unpackRuns(join(dir, 'secret.txt'), other)).rejects.toThrow('secret.txt');
  expect(await readdir(other)).toEqual(['rmw']);
});

test('reads a thousand runs once and rereads only those that changed', SLOW, async () => {
  const many = Array.from({ length: 1000 }, (_, i) => `set/20261101T120000Z-${i}`);
  for (const run of many) {
    mkdirSync(join(store, run), { recursive: true });
    writeFileSync(join(store, run, 'results.json'), '{"valid":true}');
  }
  const runs = new StoredRuns(store);
  const first = await runs.all();
  await write(`histories/${many[500]}/results.json`, '{"valid":false}');
  const second = await runs.all();
  expect(second.filter((run) => !first.includes(run)).map(({ id, valid }) => [id, valid])).toEqual([
    [many[500], false],
  ]);
  const { text } = await send('/?from=100');
  expect([listed(text).length, text.includes('101 to 200 of 1,002')]).toEqual([100, true]);
});

test('fails if the requested port is in use, and otherwise finds the next free port', async () => {
  const served = { store, checkerPage: async () => '', onError: () => undefined };
  await expect(listen(served, port)).rejects.toThrow(`Port ${port} is in use`);
  const a = await listen(served, undefined);
  const b = await listen(served, undefined);
  expect(a.url).not.toBe(b.url);
  a.server.close();
  b.server.close();
});

test('is read-only when it listens on the network', async () => {
  const open = await listen(
    { store, checkerPage: async () => '', onError: () => undefined },
    0,
    '127.0.0.2',
  );
  try {
    const { port: at } = open.server.address() as AddressInfo;
    expect(open.url).toBe(`http://127.0.0.2:${at}/`);
    expect((await fetch(open.url)).status).toBe(200);
    const removal = await fetch(`${open.url}remove`, {
      method: 'POST',
      headers: { origin: `http://127.0.0.2:${at}` },
      body: new URLSearchParams({ run: 'rmw/20261201T120000Z-1' }),
    });
    expect(removal.status).toBe(400);
    expect(await removal.text()).toContain('reachable from the network');
  } finally {
    open.server.close();
  }
  expect(await readdir(join(store, 'rmw'))).toHaveLength(2);
});

test('lists a hunt, and serves its page and every file that the page links to', async () => {
  const result = hunt();
  await write(`histories/${HUNT_ID}/hunt.json`, JSON.stringify(result));
  await write(`histories/${HUNT_ID}/report.html`, huntPage(result));
  await add(`${HUNT_ID}/${RUN_ID}`, { valid: false });
  for (const file of ['report.html', 'shrunk/report.html', 'shrunk/diagram.txt'])
    await write(`histories/${HUNT_ID}/${RUN_ID}/${file}`, file);
  const list = await send('/');
  expect(list.text).toContain(`href="/runs/${HUNT_ID}/report.html"`);
  expect(list.text).toContain('4 distinct failures');
  const page = await send(`/runs/${HUNT_ID}/report.html`);
  expect(page.headers['content-security-policy']).toContain('sandbox');
  const links = [...page.text.matchAll(/href="(?:\.\/)?([^#"]+)"/g)];
  expect(links.length).toBeGreaterThan(3);
  for (const [, link] of links) expect((await send(`/runs/${HUNT_ID}/${link}`)).status).toBe(200);
});

test('lists a hunt with an unreadable result as broken', async () => {
  const texts = [
    '{"format":"hermes-h',
    'null',
    '[]',
    '{"format":"other"}',
    '{"format":"hermes-hunt/1"}',
  ];
  for (const [i, text] of texts.entries()) await write(`histories/${HUNT_ID}${i}/hunt.json`, text);
  const list = await send('/');
  expect(list.text.match(/! broken/g)).toHaveLength(texts.length);
  expect(list.text).toContain('rmw/20261202T120000Z-2');
});

test("serves no file outside a hunt's directory", async () => {
  await write(`histories/${HUNT_ID}/hunt.json`, '{}');
  await symlink(join(dir, 'secret.txt'), join(store, HUNT_ID, 'link.txt'));
  await symlink(dir, join(store, `${HUNT_ID}0`));
  for (const path of ['/link.txt', '/..%2F..%2Fsecret.txt', '0/secret.txt'])
    expect((await send(`/runs/${HUNT_ID}${path}`)).status).toBe(404);
});
