import { Flags, type Config } from '@oclif/core';
import { afterEach, beforeAll, expect, test, vi } from 'vitest';
import { sourceConfig } from '../../scripts/docs/write.ts';
import { UserError } from '../base/user-error.ts';
import { HermesCommand } from './hermes-command.ts';

let config: Config;
let thrown: Error | undefined;
let verdict: boolean | 'unknown' | undefined;

class Sample extends HermesCommand {
  static override id = 'sample';
  static override flags = { seed: Flags.integer() };
  async run(): Promise<object> {
    await this.parse(Sample);
    this.note('a remark');
    if (thrown !== undefined) throw thrown;
    if (verdict !== undefined) this.exitWith(verdict);
    return { verdict: verdict ?? null };
  }
}

beforeAll(async () => {
  config = await sourceConfig();
});

afterEach(() => {
  [thrown, verdict] = [undefined, undefined];
  process.exitCode = undefined;
});

/** Runs the sample command. The exit code is the one it requested, or else the process's. */
async function runSample(
  ...argv: string[]
): Promise<{ code: unknown; stdout: string; stderr: string }> {
  const written = { stdout: '', stderr: '' };
  const spies = (['stdout', 'stderr'] as const).map((name) =>
    vi.spyOn(process[name], 'write').mockImplementation((chunk) => {
      written[name] += String(chunk);
      return true;
    }),
  );
  try {
    await Sample.run(argv, config);
    return { code: process.exitCode ?? 0, ...written };
  } catch (error) {
    return { code: (error as { oclif?: { exit?: number } }).oclif?.exit, ...written };
  } finally {
    for (const spy of spies) spy.mockRestore();
  }
}

test.each([
  [true, 0],
  [false, 1],
  ['unknown', 2],
] as const)('exits with the code for the verdict %s: %i', async (value, code) => {
  verdict = value;
  expect((await runSample()).code).toBe(code);
});

test('--json prints only the document on stdout, and notes go to stderr', async () => {
  verdict = true;
  const { stdout, stderr } = await runSample('--json');
  expect(JSON.parse(stdout)).toEqual({ verdict: true });
  expect(stderr).toBe('a remark\n');
});

test('exits with 254 and a hint after a user error, with a document under --json', async () => {
  thrown = new UserError('port 7101 is taken.', 'Choose another.');
  const plain = await runSample();
  expect(plain.code).toBe(254);
  expect(plain.stdout).toBe('');
  expect(plain.stderr).toContain('Error: port 7101 is taken.\n  Choose another.\n');
  expect(JSON.parse((await runSample('--json')).stdout)).toEqual({
    error: { message: 'port 7101 is taken.', hint: 'Choose another.' },
  });
});

test('suggests the intended flag and points to the help', async () => {
  const { code, stderr } = await runSample('--sede', '4');
  expect(code).toBe(254);
  expect(stderr).toContain('Did you mean --seed? All flags: hermes sample --help-all');
  expect((await runSample('--seed', 'x')).stderr).toContain('All flags: hermes sample --help-all');
});

test('passes --config through to a command that defines it', async () => {
  class Own extends Sample {
    static override flags = { ...Sample.flags, config: Flags.string({ options: ['3-w11'] }) };
  }
  await expect(Own.run(['--config', '3-w11'], config)).resolves.toEqual({ verdict: null });
  expect((await runSample('--config', '3-w11')).stderr).toContain('3-w11 cannot be read');
});

test('exits with 255 after an internal error', async () => {
  thrown = new TypeError('x is undefined');
  const { code, stderr } = await runSample();
  expect(code).toBe(255);
  expect(stderr).toContain('a bug in hermes');
});

test.each(['-Dx=1', '-v', '--json', '--arg=-q', '--', '-', ''])(
  '--flag=%s takes its value',
  async (value) => {
    class Echo extends HermesCommand {
      static override flags = {
        arg: Flags.string({ multiple: true }),
        define: Flags.string({ char: 'D', aliases: ['set'] }),
      };
      async run(): Promise<object> {
        return (await this.parse(Echo)).flags;
      }
    }
    const flags = await Echo.run([`--arg=${value}`, '--arg', '-Dy', `--set=${value}`], config);
    expect(flags).toEqual({ arg: [value, '-Dy'], define: value });
  },
);
