import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { checkArgument } from '../../src/checkers/analyze/check-argument.ts';
import { executableBlocks } from './fenced-blocks.ts';
import { readDoc } from './paths.ts';

const store = mkdtempSync(join(tmpdir(), 'hermes-formats-'));
afterAll(() => rmSync(store, { recursive: true }));

const samples = executableBlocks(readDoc('reference/histories.md'));

test.each(samples)(
  'the sample $file is a valid history of two operations',
  async ({ file = '', text }) => {
    const path = join(store, file);
    writeFileSync(path, text);
    const limits = { timeLimitS: 60, memoryMb: undefined };
    const { document } = await checkArgument(path, {
      store,
      model: undefined,
      request: {},
      limits,
    });
    expect(document).toMatchObject({ valid: true, ops: 2 });
  },
);
