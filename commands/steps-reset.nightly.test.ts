/** A reset must cross the tunnel to a Compose service's agent, whose streams can only end cleanly. */
import { writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { useLocalImages } from '../examples/applications/applications.case.ts';
import { start } from '../src/cli/start.case.ts';
import { composeSkipReason } from '../src/cluster/compose/lab.case.ts';
import { usePrivateStateDirectory } from '../src/cluster/lab.case.ts';
import { testDirectory } from '../src/history/directory.case.ts';

const problem = await composeSkipReason();
const root = testDirectory();
const state = usePrivateStateDirectory();
afterAll(() => state.remove());

/** It responds with the way in which its connection to the store ended. */
const APPLICATION = String.raw`http.createServer(({ url }, response) => {
  net.connect(80, 'store')
    .on('error', ({ code }) => response.end(code))
    .on('end', function () { response.end(this.bytesRead > 0 ? 'answered' : 'closed'); })
    .resume()
    .write('POST ' + url + ' HTTP/1.0\r\n\r\n');
}).listen(80)`;
/** It responds with the way in which its last idle connection to the store ended. */
const LISTENER = `let result = 'answered';
(function dial() {
  net.connect(80, 'store')
    .on('error', ({ code }) => (result = code))
    .on('end', () => (result = 'closed'))
    .on('close', () => setTimeout(dial, 50))
    .resume();
})();
http.createServer((_, response) => response.end(result)).listen(80)`;
const STORE = 'http.createServer((_, response) => response.end()).listen(80)';

const TEST = `import { defineTest } from '${resolve('dist/src/api.js')}';
  export default defineTest({
    compose: 'compose.yaml',
    address: 'http://api:80',
    faults: ['disconnect'],
    actions: { add: ({ http, key }) => http.post('/' + key) },
    always: { 'none is closed': ({ ok }) => ok.every(({ result }) => result !== 'closed') },
    sometimes: {
      'one is answered': ({ ok }) => ok.some(({ result }) => result === 'answered'),
      'one is reset': ({ ok }) => ok.some(({ result }) => result === 'ECONNRESET'),
    },
  });`;

test.skipIf(problem !== undefined).each([
  ['steps', APPLICATION],
  ['disconnect:all --aim store --time-limit 8', LISTENER],
])(
  'a service gets ECONNRESET with --nemesis %s',
  { timeout: 600_000 },
  async (nemesis, application) => {
    const services = {
      store: { image: 'node:26-slim', command: ['node', '-e', STORE], expose: [80] },
      api: { image: 'node:26-slim', command: ['node', '-e', application], depends_on: ['store'] },
    };
    const file = join(root, 'app.hermes.ts');
    writeFileSync(file, TEST);
    writeFileSync(join(root, 'compose.yaml'), JSON.stringify({ services }));
    await useLocalImages(root);
    const flags = [
      '--nemesis',
      ...nemesis.split(' '),
      '--seed',
      '1',
      '--store',
      join(root, 'runs'),
    ];
    const { code, stdout, stderr } = await start(['fuzz', file, ...flags]).ended;
    expect(code, stdout + stderr).toBe(0);
  },
);
