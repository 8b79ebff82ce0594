/**
 * Generates the sequence diagrams of a Markdown page. Each diagram is between two comments:
 *
 *     <!-- drawn: trace G3 published -->                      a named trace under the given rules
 *     <!-- drawn: explore 2-w11-r10 M9 linearizable -->       the shortest counterexample
 *     <!-- /drawn -->
 */
import { drawText } from '../../src/base/diagram/draw-text.ts';
import { parseConfiguration } from '../../src/kv/explore/configurations.ts';
import { explore } from '../../src/kv/explore/explore.ts';
import { hermesModel } from '../../src/kv/protocols/hermes/model.ts';
import { hermes } from '../../src/kv/protocols/hermes/hermes.ts';
import { type Rules, runNamedTrace } from '../../src/kv/replay/named-trace.ts';
import { getBug } from '../../src/kv/protocols/get-bug.ts';

const BLOCK = /<!-- drawn: (.*?) -->\n[\s\S]*?<!-- \/drawn -->/g;

/** Returns the page with its diagrams regenerated. */
export async function withDiagrams(page: string): Promise<string> {
  const blocks = [...page.matchAll(BLOCK)].map(async ([whole, words = '']) => {
    const text = await draw(words.split(' '));
    return [
      whole,
      `<!-- drawn: ${words} -->\n\n\`\`\`text\n${text}\n\`\`\`\n\n<!-- /drawn -->`,
    ] as const;
  });
  let result = page;
  for (const [before, after] of await Promise.all(blocks))
    result = result.replace(before, () => after);
  return result;
}

async function draw([kind, ...words]: readonly string[]): Promise<string> {
  if (kind === 'trace') return drawTrace(words[0] as string, words[1] as Rules);
  if (kind === 'explore')
    return drawCounterexample(words[0] as string, words[1] as string, words[2]);
  throw new TypeError(`Unknown kind of diagram "${kind}": expected trace or explore.`);
}

async function drawTrace(name: string, rules: Rules): Promise<string> {
  const { events } = await runNamedTrace(name, { rules });
  return withCommand(
    `hermes replay ${name} --rules ${rules}`,
    drawText(events, { clock: 'steps' }),
  );
}

async function drawCounterexample(name: string, bugId: string, invariant = ''): Promise<string> {
  const bounds = parseConfiguration(name, hermes);
  const bug = getBug(hermes, bugId);
  if (bounds === undefined || bug === undefined)
    throw new TypeError(`Unknown configuration ${name} or bug ${bugId}.`);
  const options = { ...bounds.options, ...bug.options };
  const model = hermesModel({ ...bounds, options, bugs: [bug.name], invariants: [invariant] });
  const { counterexample } = await explore(model);
  if (counterexample === undefined)
    throw new Error(`${name} has no counterexample with bug ${bugId}.`);
  const { events, violation, steps } = counterexample;
  const end = `${violation.name}: ${violation.message} (${steps.length} steps)`;
  const command = `hermes explore --config ${name} --bug ${bugId} --invariant ${invariant}`;
  return withCommand(command, `${drawText(events, { clock: 'steps' }).trimEnd()}\n\n${end}`);
}

function withCommand(command: string, text: string): string {
  const lines = text
    .trimEnd()
    .split('\n')
    .map((line) => line.trimEnd());
  return [`$ ${command}`, ...lines].join('\n');
}
