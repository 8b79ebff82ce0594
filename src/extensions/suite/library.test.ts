import { execFile, execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { beforeAll, describe, expect, test } from 'vitest';
import { testDirectory } from '../../history/directory.case.ts';
import { findTool } from '../../cluster/netns/tool.ts';
import { LIBRARY } from './library.ts';
import { SUITE_DIRECTORY, SUITE_FILES } from './suite-files.ts';

const directory = testDirectory();
// The library is x86-64 machine code for Linux. CI installs binutils and Python, and fails if these tests are skipped.
const isNative = process.platform === 'linux' && process.arch === 'x64';

function splitMix(seed: bigint, count: number): bigint[] {
  return Array.from({ length: count }, (_, i) => {
    let z = BigInt.asUintN(64, seed + BigInt(i + 1) * 0x9e3779b97f4a7c15n);
    z = BigInt.asUintN(64, (z ^ (z >> 30n)) * 0xbf58476d1ce4e5b9n);
    z = BigInt.asUintN(64, (z ^ (z >> 27n)) * 0x94d049bb133111ebn);
    return z ^ (z >> 31n);
  });
}

async function callLibrary(code: string, env: Record<string, string> = {}): Promise<string[]> {
  const prelude = `import ctypes; lib = ctypes.CDLL('./library.so'); lib.fuzz_get_random.restype = ctypes.c_uint64`;
  const options = { cwd: directory, env: { ...process.env, ...env } };
  const { stdout } = await promisify(execFile)('python3', ['-c', `${prelude}\n${code}`], options);
  return stdout.split('\n').filter(Boolean);
}

test.runIf(isNative && findTool('as') && findTool('objcopy'))('matches its assembly source', () => {
  const file = join(directory, 'assembled');
  execFileSync('as', [fileURLToPath(new URL('library.s', import.meta.url)), '-o', file]);
  execFileSync('objcopy', ['-O', 'binary', '-j', '.text', file]);
  expect(readFileSync(file).toString('hex')).toBe(LIBRARY.toString('hex'));
});

describe.runIf(isNative && findTool('python3'))('when it is loaded', () => {
  const locate = (name: string): string => join(directory, 'hermes', name);
  const draw = 'for _ in range(50): print(lib.fuzz_get_random())';

  beforeAll(() => {
    // A relative path of the same length keeps the test out of the root directory.
    const patched = LIBRARY.toString('latin1').replaceAll(SUITE_DIRECTORY, './hermes');
    writeFileSync(join(directory, 'library.so'), patched, 'latin1');
    mkdirSync(locate(''));
  });

  test('keeps every message of eight concurrent processes', async () => {
    writeFileSync(locate(SUITE_FILES.library), '');
    const write = (id: number): Promise<unknown> =>
      callLibrary(`for _ in range(200): lib.fuzz_json_data(b'${id}' * 5000 + b'junk', 5000)`);
    await Promise.all([0, 1, 2, 3, 4, 5, 6, 7].map(write));
    const lines = readFileSync(locate(SUITE_FILES.library), 'utf8').trimEnd().split('\n');
    const counts = [...Map.groupBy(lines, (line) => line).values()].map(({ length }) => length);
    expect(counts).toEqual(Array(8).fill(200));
  });

  test('processes share the stream of their command or service', async () => {
    writeFileSync(locate(SUITE_FILES.random()), BigUint64Array.of(7n));
    writeFileSync(locate(SUITE_FILES.random('1')), BigUint64Array.of(8n));
    const numbers = await Promise.all([callLibrary(draw), callLibrary(draw)]);
    expect(new Set(numbers.flat().map(BigInt))).toEqual(new Set(splitMix(7n, 100)));
    const own = await callLibrary(draw, { HERMES_RANDOM: locate(SUITE_FILES.random('1')) });
    expect(own.map(BigInt)).toEqual(splitMix(8n, 50));
  });

  test('numbers are still random without a stream', async () => {
    expect(new Set(await callLibrary(draw, { HERMES_RANDOM: locate('missing') })).size).toBe(50);
  });

  test('every function that an SDK looks up is exported', async () => {
    const names = ['fuzz_flush', 'init_coverage_module', 'notify_coverage'].concat(
      ['', '_init', '_internal'].map((suffix) => `__sanitizer_cov_trace_pc_guard${suffix}`),
    );
    const results = await callLibrary(`for name in ${JSON.stringify(names)}: print(lib[name]())`);
    expect(results).toEqual(names.map(() => '0'));
  });
});
