/** Runs suites through the built command. An image of this machine's programs replaces the one from a registry. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll } from 'vitest';
import { type Ended, interruptAt, start } from '../../cli/start.case.ts';
import { composeSkipReason } from '../../cluster/compose/lab.case.ts';
import { resolveEngine } from '../../cluster/docker/engine.ts';
import { systemImage } from '../../cluster/docker/image/system-image.ts';
import { usePrivateStateDirectory } from '../../cluster/lab.case.ts';
import type { Results } from '../../runner/run/results/results.ts';
import { testDirectory } from '../../history/directory.case.ts';

export const TIMEOUT_MS = 600_000;

export const skipReason: string | undefined = await composeSkipReason();

const PACKAGES = ['redis-server', 'redis-tools', 'coreutils'];

/** A script that defines `assert TYPE MESSAGE CONDITION`. */
const PRELUDE = `#!/bin/sh
assert() {
  echo "{\\"antithesis_assert\\": {\\"assert_type\\": \\"$1\\", \\"message\\": \\"$2\\", \\"condition\\": $3}}" >> "$ANTITHESIS_OUTPUT_DIR/sdk.jsonl"
}
`;

export interface SuiteLab {
  readonly root: string;
  /** Writes the example of `hermes new suite` with further scripts, and returns the path of its Compose file. */
  create(name: string, scripts?: Readonly<Record<string, string>>): Promise<string>;
  /** Interrupts the command once its progress matches `goal`. */
  run(
    argv: readonly string[],
    env?: Readonly<Record<string, string>>,
    goal?: RegExp,
  ): Promise<Ended>;
  fuzz(
    compose: string,
    flags: string,
    env?: Readonly<Record<string, string>>,
  ): Promise<Ended & { readonly results: Results }>;
}

export function createSuiteLab(): SuiteLab {
  const state = usePrivateStateDirectory();
  const root = testDirectory();
  let image = '';
  beforeAll(async () => {
    const needs = PACKAGES.map((name) => ({ program: name, package: name }));
    const system = { name: 'example-suite', needs };
    image = await systemImage(await resolveEngine(undefined), system, undefined, () => {});
  }, TIMEOUT_MS);
  afterAll(() => state.remove());
  const run: SuiteLab['run'] = (argv, env, goal) => {
    const started = start(argv, { REDIS_IMAGE: image, ...env });
    return goal ? interruptAt(started, goal) : started.ended;
  };
  let runs = 0;
  return {
    root,
    run,
    async create(name, scripts = {}) {
      await run(['new', 'suite', join(root, name)]);
      for (const [file, text] of Object.entries(scripts))
        writeFileSync(join(root, name, 'commands', file), PRELUDE + text, { mode: 0o755 });
      return join(root, name, 'compose.yaml');
    },
    async fuzz(compose, flags, env) {
      const store = join(root, `store-${++runs}`);
      mkdirSync(store);
      const ended = await run(
        ['fuzz', '--compose', compose, '--store', store, '--seed', '1', ...flags.split(' ')],
        env,
      );
      try {
        const text = readFileSync(join(store, 'latest/results.json'), 'utf8');
        return { ...ended, results: JSON.parse(text) as Results };
      } catch {
        throw new Error(ended.stdout + ended.stderr);
      }
    },
  };
}
