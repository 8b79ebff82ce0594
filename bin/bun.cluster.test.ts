/** Tests the launcher with the variables that Bun sets. */
import { expect, test } from 'vitest';
import { start } from '../src/cli/start.case.ts';

test("Bun's runtime is refused", async () => {
  const NODE_OPTIONS = `--import=data:text/javascript,process.versions.bun='1.5.0'`;
  const { code, stderr } = await start(['fuzz'], { NODE_OPTIONS }, 'bin/run.js').ended;
  expect(code).toBe(254);
  expect(stderr).toMatch(/hermes needs Node .* this is Bun 1\.5\.0\.\n.*without --bun/);
});
