/** When a majority of replicas crash and restart, the survivors must preserve the data (N18, N19). */
import { expect, test } from 'vitest';
import { cases } from '../../../base/cases.case.ts';
import { type Random, random } from '../../../base/random.ts';
import { craq } from '../craq/craq.ts';
import { Script } from '../script/script.ts';
import { hermes } from './hermes.ts';

function* buildScript(draw: Random): Iterable<string> {
  const names = Array.from({ length: draw.pick([3, 5, 5, 7]) }, (_, i) => `n${i + 1}`);
  const [survivor, ...dead] = draw.shuffle(names);
  yield* [`nodes ${names.length} membership`, 'form', 'n1 set k kept', 'settle'];
  for (const name of dead) yield* [`run ${draw.below(30)}ms`, `crash ${name}`];
  yield `run ${draw.pick([0, 200, 600])}ms`;
  const links = names.flatMap((a, i) => names.slice(0, i).map((b) => `${a}>${b} ${b}>${a}`));
  const cut = draw.shuffle(links);
  yield `cut ${cut.join(' ')}`;
  for (const name of draw.shuffle(dead)) yield* [`restart ${name}`, `run ${draw.below(20)}ms`];
  const slowestMs = draw.pick([30, 200]);
  while (cut.pop() !== undefined)
    yield* ['heal', `cut ${cut.join(' ')}`, `run ${draw.below(slowestMs)}ms`];
  yield* ['run 4s', `${survivor} get k`];
}

test.each([hermes, craq])(
  '$name: recovers when all but one node crash and their links heal one by one',
  { timeout: 120_000 },
  (protocol) => {
    for (let seed = 1; seed <= cases(40); seed++) {
      const script = new Script(protocol);
      const output = [...buildScript(random(seed))].map((line) => script.run(line));
      expect(output.at(-1)?.join(), `seed ${seed}`).toMatch(/responds to 2: "kept"/);
    }
  },
);

test('recovers when the members of the next view crash after only a minority has accepted it', () => {
  const script = new Script(hermes);
  const lines = `nodes 5 membership durable=false; form; n1 set k kept; settle
    cut n4>n1 n4>n2 n4>n3 n5>n1 n5>n2 n5>n3; run 480ms; advance 20ms; beat n2 n3; deliver all HB; beat n1
    deliver all PREPARE n1; deliver all PROMISE; deliver ACCEPT n1 n4; drop all
    crash n1; crash n2; crash n3; heal; run 1s
    restart n1; run 1s; restart n2; restart n3; run 3s; n5 get k`.split(/;|\n/);
  const output = lines.flatMap((line) => script.run(line.trim())).join('\n');
  expect(output).toMatch(/n4 -> n\d {2}PROMISE .* accepted .* view 2 \{n1 n2 n3\}/);
  expect(output).toMatch(/n5 responds to 2: "kept"$/);
});
