import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { testDirectory } from '../src/history/directory.case.ts';
import { findEntryPoints } from './entry-points.ts';

const root = testDirectory();

test('finds programs, default exports and referenced files, and rejects a missing file', () => {
  const files = {
    'main.ts': '',
    'driver.ts': 'export default 1;',
    'driver.case.ts': 'export default 1;',
    'pool.ts': `new URL(\`./worker\${extname(import.meta.url)}\`, import.meta.url);`,
    'worker.ts': '',
  };
  mkdirSync(join(root, 'src'));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(root, 'src', name), text);
  expect(findEntryPoints(root)).toEqual(['src/driver.ts', 'src/main.ts', 'src/worker.ts']);
  rmSync(join(root, 'src/worker.ts'));
  expect(() => findEntryPoints(root)).toThrow('src/pool.ts refers to the missing src/worker.ts.');
});
