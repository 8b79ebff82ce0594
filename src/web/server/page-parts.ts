/** The style, script and run summaries shared by the pages of `hermes serve`. */
import { count, formatBytes } from '../../base/format.ts';
import { dayAndTime } from '../../report/run-list-text.ts';
import { type Html, html } from '../../report/html/html.ts';
import { page } from '../../report/html/page.ts';
import { labelRun } from '../../report/run-list-text.ts';
import type { StoredRun } from './stored-runs.ts';

const STYLE = [
  'main.served{max-width:1200px}',
  'h1 a,.run a.verdict,.links a{text-decoration:none}h1 a:hover,.run a:hover,.links a:hover{text-decoration:underline}',
  '.bar{display:flex;flex-wrap:wrap;gap:8px;align-items:center;margin:14px 0}.bar .space{flex:1}',
  'input[type=search],select{font:inherit;font-size:14px;color:inherit;background:var(--page);border:1px solid var(--view);border-radius:4px;padding:5px 8px;min-height:32px;box-sizing:border-box}',
  'input[type=search]{flex:1 1 240px;min-width:0}button,.button{display:inline-block;font:inherit;font-size:14px;min-height:32px;padding:4px 12px;box-sizing:border-box;color:inherit;background:var(--panel);border:1px solid var(--view);border-radius:4px;cursor:pointer;text-decoration:none}',
  'button:disabled{opacity:.5;cursor:default}.button.first{background:var(--line);border-color:var(--line);color:var(--page)}button.danger{border-color:var(--bad);color:var(--bad)}',
  ':focus-visible{outline:2px solid var(--line);outline-offset:2px}',
  'table.runs{width:100%;font-size:14px}table.runs td,table.runs th{padding:7px 14px 7px 0;max-width:26em}table.runs tbody tr:hover{background:var(--panel)}',
  '.run input{width:17px;height:17px;margin:2px 0 0 4px;accent-color:var(--line)}a.verdict{font-weight:600;white-space:nowrap}.run .began{white-space:nowrap}a.verdict.soft{font-size:inherit}.going{color:var(--line)}',
  '#hunts h2{margin-top:20px}#hunts table{width:100%;min-width:720px;font-size:14px}#hunts td{padding-block:7px}#hunts .wide{max-height:40vh}#hunts a{text-decoration:none}',
  'td.differs{font-weight:600}td.same{color:var(--soft)}.pair{display:grid;grid-template-columns:repeat(auto-fit,minmax(min(100%,440px),1fr));gap:16px}.pair img{width:100%;height:auto}',
  'progress{width:100%;height:10px;accent-color:var(--line)}.live svg{width:100%;height:90px;min-width:0}.said{min-height:1.5em}',
  // On narrow screens, each run is shown as a card instead of a table row.
  '@media (max-width:760px){main{padding:16px 14px 40px}table.runs thead{display:none}table.runs,table.runs tbody{display:block}',
  '.run{display:grid;grid-template-columns:32px 1fr auto;gap:0 8px;padding:9px 0;border-bottom:1px solid var(--grid)}table.runs .run td{display:block;border:0;padding:0;max-width:none}',
  '.run .choose{grid-row:1/span 4}.run .began,table.runs .run td.n{text-align:right;color:var(--soft)}.run .what,.run .faults{grid-column:2/span 2;font-size:14px}.run .faults{color:var(--soft)}',
  'table.runs .run td.seed{grid-column:2;text-align:left}.run .seed:not(:empty):before{content:"seed "}table.runs .run td.ops{display:none}.run .faults:not(:empty):before{content:"faults: "}}',
].join('\n');

/**
 * The browser script. It reloads the elements marked `data-live` every second during a run and every 4 s otherwise, and
 * searches as the user types. The pages also work without it.
 */
const SCRIPT = `'use strict';
const find = document.querySelector('form[role=search]');
const statusLine = document.querySelector('.said');
let latestRequest = 0;
async function refresh(url) {
  const request = ++latestRequest;
  try {
    const response = await fetch(url);
    const fresh = new DOMParser().parseFromString(await response.text(), 'text/html');
    if (request !== latestRequest) return;
    if (!response.ok) return location.reload();
    for (const part of document.querySelectorAll('[data-live]')) {
      const next = fresh.getElementById(part.id);
      if (next === null) return location.reload();
      if (next.innerHTML === part.dataset.was) continue;
      part.dataset.was = next.innerHTML;
      const selected = new Set([...part.querySelectorAll('input:checked')].map((box) => box.value));
      const at = part.contains(document.activeElement) && document.activeElement;
      part.innerHTML = next.innerHTML;
      for (const box of part.querySelectorAll('input')) box.checked = selected.has(box.value);
      const same = at && [...part.querySelectorAll('a,input')].find((one) => one.href === at.href && one.value === at.value);
      if (same) same.focus();
    }
    if (statusLine) statusLine.textContent = '';
  } catch {
    if (request === latestRequest && statusLine) statusLine.textContent = 'hermes serve has stopped, so this page is no longer updated.';
  }
  count();
}
async function poll() {
  const isRunning = document.querySelector('[data-goes-on]') !== null;
  await new Promise((next) => setTimeout(next, isRunning ? 1000 : 4000));
  if (!document.hidden && document.querySelector('[data-live]')) await refresh(location.href);
  poll();
}
poll();
function count() {
  const selected = document.querySelectorAll('.choose input:checked').length;
  for (const button of document.querySelectorAll('[data-needs]')) button.disabled = selected < button.dataset.needs || selected > (button.dataset.most || Infinity);
}
addEventListener('change', count);
addEventListener('pageshow', count);
if (find) {
  let debounce;
  find.addEventListener('input', () => {
    clearTimeout(debounce);
    debounce = setTimeout(() => {
      const query = new URLSearchParams([...new FormData(find)].filter(([, value]) => value !== ''));
      history.replaceState(null, '', '/?' + query);
      refresh(location.href);
    }, 150);
  });
}
addEventListener('keydown', (event) => {
  if (event.key !== '/' || !find || /INPUT|SELECT/.test(event.target.tagName) || event.ctrlKey || event.metaKey) return;
  event.preventDefault();
  find.querySelector('input').focus();
});
`;

export function servedPage(title: string, body: Html): string {
  return page(`${title} · hermes`, body, { script: SCRIPT, style: STYLE, served: true });
}

/** Returns the URL of a path in a run directory. */
export function runUrl({ id }: Pick<StoredRun, 'id'>, file = ''): string {
  return `/runs/${[...id.split('/'), ...file.split('/')].map(encodeURIComponent).join('/')}`;
}

/** Returns the CSS class and text of a run's verdict. */
export function verdictLabel(run: StoredRun): readonly [string, string] {
  const { tone, word } = labelRun(run);
  return [tone, word];
}

/** Returns the URL of a run's report, or of its directory if it has no report. */
export function primaryUrl(run: StoredRun): string {
  return runUrl(run, run.goesOn || run.broken !== undefined || run.foreign ? '' : 'report.html');
}

/** Renders a run's table row, with a checkbox if it is `selectable`. */
export function runRow(run: StoredRun, selectable = true): Html {
  const [tone, verdict] = verdictLabel(run);
  const { id, startedAt, workload, faults, seed, ops, bytes, goesOn } = run;
  const about = run.broken ?? run.what;
  const hasPlan = run.what !== '' && !run.foreign;
  return html`<tr class="run">
    <td class="choose">
      ${selectable && html`<input type="checkbox" name="run" value="${id}" aria-label="${`select ${id}`}" />`}
    </td>
    <td>
      <a class="${`verdict ${tone}`}" href="${primaryUrl(run)}">${verdict}</a
      >${goesOn && html`<span data-goes-on></span>`}
    </td>
    <td class="began"><time datetime="${startedAt}">${dayAndTime(startedAt)}</time></td>
    <td class="what">
      <b>${workload}</b
      >${about !== '' && ` · ${about}`}${run.failure !== undefined && html`<div class="bad">${run.failure}</div>`}
    </td>
    <td class="faults">${faults.join(', ') || (hasPlan ? 'none' : '')}</td>
    <td class="n seed">${seed ?? ''}</td>
    <td class="n ops">${ops === null ? '' : count(ops)}</td>
    <td class="n">
      <a href="${runUrl(run)}" aria-label="${`files of ${id}, ${formatBytes(bytes)}`}"
        >${formatBytes(bytes)}</a
      >
    </td>
  </tr>`;
}
