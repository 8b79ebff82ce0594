/** This hunt needs luck to find both defects in time, so only `npm run soak` runs it. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { interruptAt, start } from '../../src/cli/start.case.ts';
import type { HuntResult } from '../../src/search/hunt/hunt-result.ts';
import { testDirectory } from '../../src/history/directory.case.ts';

const store = testDirectory();

function hermes(command: string, fixes = ''): ReturnType<typeof start> {
  const env = { HERMES_STATE: join(store, 'state'), STORE_FIXES: fixes };
  return start([...command.split(' '), '--store', store, '--json', '--verbose'], env);
}

test(
  'a hunt finds a recipe for each defect, which only its own fix stops',
  { timeout: 1_800_000 },
  async () => {
    const hunt = hermes(
      'hunt --target examples/two-defects/target.ts --nemesis sweep,partition,kill --for 20m --jobs 4',
    );
    const { stdout } = await interruptAt(hunt, /recipe 1 is confirmed/, /recipe 2 is confirmed/);
    const { diagnosis, groups } = JSON.parse(stdout) as HuntResult;
    expect(groups[0]?.shrunk).toMatchObject({ again: expect.stringContaining('recipe-') });
    for (const [kind, fix, other] of [
      ['kill', 'log', 'cache'],
      ['partition', 'cache', 'log'],
    ] as const) {
      const recipe = diagnosis?.recipes.find(({ title }) => title.startsWith(kind));
      expect(recipe?.faults).toHaveLength(1);
      expect((await hermes(`replay ${recipe?.dir} --tries 10`, other).ended).code).toBe(1);
      expect((await hermes(`replay ${recipe?.dir} --tries 2`, fix).ended).code).toBe(0);
    }
  },
);
