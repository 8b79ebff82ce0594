/** Exit code 0 means both that the protocol's flaw was reproduced and that the corrected rule prevents it. */
import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { selectVariants } from '../src/base/cases.case.ts';
import { testDirectory } from '../src/history/directory.case.ts';
import { PROTOCOL_FINDINGS } from '../src/kv/bugs/protocol-findings.ts';

const program = fileURLToPath(new URL('../bin/dev.js', import.meta.url));
const store = testDirectory();

test.each(selectVariants(PROTOCOL_FINDINGS.map(({ name }) => name)))(
  '%s',
  { timeout: 120_000 },
  (name) => {
    const words = [program, 'findings', name, '--store', store];
    const output = execFileSync(process.execPath, words, { encoding: 'utf8', stdio: 'pipe' });
    expect(output).toMatch(/Reproduced: .*\n(?:.*\n)*Control run:\s+valid/);
  },
);
