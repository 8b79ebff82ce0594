import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { testDirectory } from '../../history/directory.case.ts';
import { openSocket } from './open-socket.ts';

const root = testDirectory();

test('the error for a node that is down does not name its Unix socket', async () => {
  writeFileSync(join(root, 'stale.sock'), '');
  for (const name of ['missing.sock', 'stale.sock'])
    await expect(
      openSocket({ path: join(root, name) }, AbortSignal.timeout(5000), () => new Error('timeout')),
    ).rejects.toThrow(/^connection refused$/);
});
