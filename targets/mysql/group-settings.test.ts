import { expect, test } from 'vitest';
import { awaitEarlierCommits, readExpulsionMs } from './group-settings.ts';

/** Returns a session whose server has these variables, and the other statements that it has received. */
function open(settings: Record<string, string>) {
  const rows = Object.entries(settings).map(([name, value]) => [
    `group_replication_${name}`,
    value,
  ]);
  const statements: string[] = [];
  const query = async (text: string) => {
    if (!text.startsWith('SHOW')) statements.push(text);
    return { rows } as never;
  };
  return { query, close() {}, statements };
}

test.each([
  ['g', 'OFF', 'EVENTUAL', 1],
  ['g', 'OFF', 'BEFORE_ON_PRIMARY_FAILOVER', 1],
  ['g', 'OFF', 'BEFORE_AND_AFTER', 0],
  ['g', 'ON', 'EVENTUAL', 0],
  ['', 'OFF', 'EVENTUAL', 0],
])(
  'the group "%s" with single-primary mode %s and the level %s needs %i statements',
  async (group_name, single_primary_mode, consistency, count) => {
    const session = open({ group_name, single_primary_mode, consistency });
    await awaitEarlierCommits(session);
    expect(session.statements).toEqual(
      Array(count).fill("SET SESSION group_replication_consistency = 'BEFORE'"),
    );
  },
);

test("a group's failover follows its expel timeout", async () => {
  expect(await readExpulsionMs(open({ group_name: 'g', member_expel_timeout: '5' }))).toBe(25_000);
  expect(await readExpulsionMs(open({ group_name: 'g', member_expel_timeout: '0' }))).toBe(20_000);
  expect(await readExpulsionMs(open({ consistency: 'EVENTUAL' }))).toBeUndefined();
});
