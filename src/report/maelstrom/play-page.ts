/** A page that plays a test of Maelstrom's nodes: one file that opens from disk and can be sent. */
import { drawSvg } from '../../base/diagram/draw-svg.ts';
import { type Letter, lettersThatMatter, textOf, traceOf } from '../../maelstrom/explain/matter.ts';
import { isClient, isOfClient } from '../../harness/wire/node-protocol/message.ts';
import type { Judged } from '../../maelstrom/store/stored-test.ts';
import type { TestOptions } from '../../maelstrom/test-options.ts';
import { count, plural } from '../../base/figures.ts';
import { html, trusted } from '../html/html.ts';
import { page } from '../html/page.ts';
import { signOf } from '../verdict-sign.ts';
import { faultsOf } from './faults.ts';
import { PLAY_SCRIPT } from './play-script.ts';
import { PLAY_STYLE } from './play-style.ts';

/** The most messages on a page: with more it is slow to open. */
const MOST = 20_000;
/** Rows of the drawing. */
const ROWS = 60;

export interface Playable {
  readonly test: TestOptions;
  readonly judged: Judged;
  readonly letters: readonly Letter[];
}

export function playPage({ test, judged, letters }: Playable): string {
  const { problems, history, valid } = judged;
  const [first] = problems;
  const matter = new Set(first === undefined ? [] : lettersThatMatter(letters, first, history));
  const shown = chosen(letters, matter);
  const title = `${test.workload}, ${plural(test.nodes.length, 'node')}`;
  const said =
    valid === true ? 'Everything looks good' : valid === false ? 'Invalid' : 'No verdict';
  const left =
    shown.length === letters.length
      ? ''
      : ` Of ${count(letters.length)} messages ${count(shown.length)} are here.`;
  const only = matter.size > 0;
  const body = html`<h1>${title}: <span class="${signOf(valid).tone}">${said}</span></h1>
    <p class="soft">
      Seed ${test.seed}. Messages between nodes, services in the middle, clients outside.${left}
    </p>
    ${first !== undefined && html`<p>${first.why}</p>`}
    ${
      problems.length > 1 &&
      html`<details>
        <summary>${plural(problems.length - 1, 'more mistake')}</summary>
        ${problems.slice(1, 50).map(({ why }) => html`<p>${why}</p>`)}
      </details>`
    }
    <section id="player">
      <svg id="stage" viewBox="0 0 960 470" role="img" aria-label="Nodes and their messages"></svg>
      <div id="marks"></div>
      <input id="range" type="range" min="0" value="0" aria-label="Step" />
      <div class="tools">
        <button id="back" title="Arrow left">◀ step</button>
        <button id="play" title="Space">▶ play</button>
        <button id="on" title="Arrow right">step ▶</button>
        <button id="first">
          ${first === undefined ? 'to the end' : 'to the first wrong answer'}
        </button>
        <label
          >steps a second
          <select id="speed">
            ${[1, 3, 10, 30, 100].map((n) => (n === 3 ? html`<option selected>${n}</option>` : html`<option>${n}</option>`))}
          </select></label
        >
        <label ${only ? '' : trusted('hidden')}
          ><input id="matter" type="checkbox" ${only ? trusted('checked') : ''} /> only what has to
          do with the first mistake</label
        >
        <span id="clock"></span>
      </div>
      <p id="why" role="status"></p>
      <ol id="log"></ol>
    </section>
    ${
      only &&
      html`<h2>The messages that matter</h2>
        <div class="wide">${trusted(drawSvg(traceOf([...matter]), { rows: ROWS }))}</div>`
    }
    ${dataOf({ test, judged, shown, matter })}`;
  return page(`${title}: ${said}`, body, { script: PLAY_SCRIPT, style: PLAY_STYLE });
}

/** The messages that matter, and others from the beginning on, as many as there is room for. */
function chosen(letters: readonly Letter[], matter: ReadonlySet<Letter>): readonly Letter[] {
  if (letters.length <= MOST) return letters;
  let room = MOST - matter.size;
  return letters.filter((letter) => matter.has(letter) || room-- > 0);
}

interface Data {
  readonly test: TestOptions;
  readonly judged: Judged;
  readonly shown: readonly Letter[];
  readonly matter: ReadonlySet<Letter>;
}

/** The data for the script, escaped so that no message can end the element. */
function dataOf({ test, judged, shown, matter }: Data): ReturnType<typeof trusted> {
  const { history, problems } = judged;
  const nodes = new Set(test.nodes);
  const others = shown.flatMap(({ src, dest }) => [src, dest]);
  const data = {
    nodes: test.nodes,
    services: [...new Set(others.filter((name) => !nodes.has(name) && !isClient(name)))],
    letters: shown.map((letter) => ({
      src: letter.src,
      dest: letter.dest,
      sent: letter.sentAt,
      end: letter.arrivedAt ?? letter.lostAt ?? null,
      lost: letter.lostAt !== undefined,
      text: textOf(letter.body, 120),
      answer: isClient(letter.dest) && isOfClient(letter),
      matters: matter.has(letter),
    })),
    wrong: problems.slice(0, 1).map(({ why, operations }) => ({
      why,
      time: Math.max(
        0,
        ...history
          .filter(({ of }) => of !== undefined && operations.includes(of))
          .map(({ time }) => time / 1000),
      ),
    })),
    faults: faultsOf(history),
  };
  const text = JSON.stringify(data).replaceAll('<', '\\u003c');
  return trusted(`<script id="data" type="application/json">${text}</script>`);
}
