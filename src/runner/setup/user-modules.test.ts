import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { UserError } from '../../base/user-error.ts';
import { testDirectory } from '../../history/directory.case.ts';
import { loadNemesis, loadTarget, loadWorkload, WORKLOADS } from './user-modules.ts';
import { loadCustomChecks } from '../../checkers/analyze/user-modules.ts';

const dir = testDirectory();

function file(name: string, text: string): string {
  const path = join(dir, name);
  writeFileSync(path, text);
  return path;
}

test.each(WORKLOADS)('the workload %s is registered under its own name', async (name) => {
  const { value, module } = await loadWorkload(name);
  expect(value.name).toBe(name);
  expect(module).toBeUndefined();
});

test('a target that is an object gets no membership changes, because the supervisor cannot load it', async () => {
  const { value } = await loadTarget('etcd');
  const loaded = await loadTarget('mine', new Map([['mine', value]]));
  expect(loaded.value.unable).toEqual({ member: expect.stringContaining('given as an object') });
});

describe("a user's file", () => {
  test('is loaded from TypeScript, with its hash', async () => {
    const path = file('calm.ts', `export default { name: 'calm' as string, schedule: () => [] };`);
    const { value, module } = await loadNemesis(path);
    expect(value.name).toBe('calm');
    expect(module).toMatchObject({ path, sha256: expect.stringMatching(/^[0-9a-f]{64}$/) });
  });

  test.each<[string, string, RegExp]>([
    ['none.ts', 'export const x = 1;', /no default export that is a target/],
    ['part.ts', `export default { name: 'x', operations: [] };`, /no function ready\(\)/],
    ['name.ts', `export default { operations: [], ready() {}, connect() {} };`, /no "name"/],
    ['broken.ts', 'export default {;', /broken\.ts: /],
  ])('rejects %s with a one-sentence error', async (name, text, message) => {
    const path = file(name, text);
    await expect(loadTarget(path)).rejects.toThrow(UserError);
    await expect(loadTarget(path)).rejects.toThrow(message);
  });

  test('reports the missing members of a model or checker', async () => {
    const model = (name: string, parts: string) =>
      loadCustomChecks(file(`${name}.ts`, `export default { name: 'mine', ${parts} };`), 'model');
    const rest = 'step: () => undefined, key: String';
    await expect(model('start', rest)).rejects.toThrow(/start\.ts: the model has no "init"/);
    await expect(model('key', 'init: 0, step: () => 1')).rejects.toThrow(/no function key\(\)/);
    expect((await model('nil', `init: null, ${rest}`)).model?.init).toBeNull();
    const checker = file('named.ts', `export const checker = { name: 'x', check: () => 1 };`);
    await expect(loadCustomChecks(checker, 'checker')).rejects.toThrow(
      /no default export that is a checker/,
    );
    const empty = file('empty.ts', `export default { name: 'x' };`);
    await expect(loadCustomChecks(empty, 'checker')).rejects.toThrow(
      /the checker has no function check\(\)/,
    );
  });

  test('reports a missing file', async () => {
    await expect(loadWorkload(join(dir, 'absent.ts'))).rejects.toThrow(/cannot be read \(ENOENT\)/);
    await expect(loadWorkload('absent')).rejects.toThrow(/unknown workload "absent"/);
  });
});
