/** Tests the formats of the isolation checkers dbcop, Plume and PolySI. */
import { describe, expect, test } from 'vitest';
import { checkText } from './external.case.ts';

type Access = readonly [f: string, key: number, value: number];
type Sessions = readonly (readonly { events: readonly Access[]; committed: boolean }[])[];

/** Parses one string per session, such as `w1=1 r2=0; r1=1 abort`. */
function parseSessions(sessions: readonly string[]): Sessions {
  return sessions.map((session) =>
    session.split(';').map((txn) => ({
      events: [...txn.matchAll(/([rw])(\d)=(\d)/g)].map(([, f = '', key, value]) => [
        f,
        Number(key),
        Number(value),
      ]),
      committed: !txn.endsWith('abort'),
    })),
  );
}

function withTaggedEvents(sessions: Sessions): unknown {
  return sessions.map((txns) =>
    txns.map(({ events, committed }) => ({
      events: events.map(([f, variable, version]) => ({
        [f === 'r' ? 'Read' : 'Write']: { variable, version },
      })),
      committed,
    })),
  );
}

const FORMS: Readonly<Record<string, (sessions: Sessions) => string>> = {
  dbcop: (sessions) => JSON.stringify(withTaggedEvents([[], ...sessions]), undefined, 2),
  'dbcop with parameters': (sessions) =>
    JSON.stringify({
      params: { id: 3, n_node: 2 },
      info: 'test',
      start: '2026-03-01T09:00:00+00:00',
      data: withTaggedEvents(sessions),
    }),
  'compact dbcop': (sessions) => JSON.stringify(sessions),
  Plume: (sessions) =>
    sessions
      .flatMap((txns, s) =>
        txns.flatMap(({ events, committed }, t) =>
          events.map(
            ([f, key, value]) =>
              `${f}(${key},${value},${s},${committed ? 10 * s - t + 9 : -1})\r\n`,
          ),
        ),
      )
      .join(''),
};

describe.each(Object.entries(FORMS))('%s', (_, form) => {
  test.each([
    [
      'a lost update',
      ['w1=1', 'r1=1 w1=2', 'r1=1 w1=3'],
      'snapshot-isolation',
      /^false\nlost-update/,
    ],
    [
      'write skew from the initial state',
      ['r1=0 w2=1', 'r2=0 w1=1'],
      'serializable',
      /^false\nG2-item/,
    ],
    ['sessions in any order', ['r1=2', 'w1=1; w1=2', 'r1=0; r1=1'], 'strict-serializable', /^true/],
    [
      'a session that misses its write',
      ['w1=1; r1=0', 'r1=1'],
      'strong-session-serializable',
      /^false/,
    ],
    ['the same without session order', ['w1=1; r1=0', 'r1=1'], 'serializable', /^true/],
    ['an aborted read', ['w1=1 abort', 'r1=1'], 'read-committed', /^false\nG1a/],
    ['a read in an aborted transaction', ['w1=1; r1=7 abort', 'r1=1'], 'serializable', /^true/],
    ['a retry after an abort', ['w1=1 abort; w1=1', 'r1=1'], 'serializable', /^true/],
    [
      'an explicit initial transaction',
      ['w1=0 w2=0; r2=0 w1=1', 'r1=0; r1=1'],
      'strict-serializable',
      /^true/,
    ],
  ])('%s', async (_what, sessions, model, verdict) => {
    const request = { consistencyModels: [model] };
    expect(await checkText(form(parseSessions(sessions)), { request })).toMatch(verdict);
  });

  test('rejects a truncated file and --map', async () => {
    const text = form(parseSessions(['r1=1', 'w1=1']));
    expect(await checkText(text.slice(0, -4))).toMatch(/^rejected: history, line/);
    expect(await checkText(text, { map: 'process=1' })).toMatch(/^rejected: --map does not apply/);
  });
});

test('dbcop reads a null version as the initial state', async () => {
  const text =
    '[[{"events":[["w",1,0]],"committed":true},{"events":[["r",1,VERSION]],"committed":true}]]';
  expect(await checkText(text.replace('VERSION', 'null'))).toMatch(/^false/);
  expect(await checkText(text.replace('VERSION', '0'))).toMatch(/^true/);
});

test('Plume rejects an ambiguous write of 0, and keeps 64-bit values distinct', async () => {
  expect(await checkText('w(1,1,0,0)\nw(1,0,0,1)\nr(1,0,0,2)')).toMatch(
    /^rejected: .*line 2: .*writes 0/,
  );
  expect(await checkText('w(1,9007199254740992,0,0)\nr(1,9007199254740993,1,1)')).toMatch(/^false/);
});

test.each([
  ['a,b\n1,2', false],
  ['a,b,c\n1,2,3', true],
  ['{:a 1}', false],
  ['process,f,value\n0,write,1', false],
  ['process,f,value,stage\n0,write,1,x', true],
  ['client,op,start,end\n0,write,1,2', false],
  ['client,op,start,end,x\n0,write,1,2,3', true],
  ['client,op,value,start\n0,write,1,2', false],
  ['client,op,value,start,x\n0,write,1,2,3', true],
])('suggests --map only if a column is left to map: %j', async (text, suggestsMap) => {
  const result = await checkText(text, {}, text.startsWith('{') ? 'history.edn' : 'history.csv');
  expect(result).toMatch(/^rejected/);
  expect(result.includes('--map')).toBe(suggestsMap);
});

test('the note on session order names the -biswas models, which enforce it', async () => {
  const request = { consistencyModels: ['causal-biswas'] };
  expect(await checkText('w(1,1,0,0)\nr(1,0,0,1)', { request })).toMatch(
    /^false\n[^]*-biswas models enforce/,
  );
});

test('a transaction that writes a value twice is named once', async () => {
  expect(await checkText('w(1,1,0,0)\nw(1,1,0,0)\nr(1,1,1,1)')).toMatch(
    /^unknown\nThe transaction at event 0 writes 1 to key 1 twice/,
  );
});

test('the linearizability checker refers transactions to elle', async () => {
  const request = { checkers: ['linearizable'] };
  expect(await checkText('w(1,1,0,0)\nr(1,1,1,1)', { request })).toMatch(
    /^unknown\n.*rw-register transactions.*--checker elle/,
  );
});
