/** Renders the page that lists the store's hunts and runs. */
import { count, formatBytes, plural } from '../../base/format.ts';
import { rewriteCommands } from '../../base/invocation.ts';
import { type Html, html } from '../../report/html/html.ts';
import { runRow, servedPage, verdictLabel } from './page-parts.ts';
import type { StoredRun } from './stored-runs.ts';

/** The search parameters from the page's URL. */
export interface RunQuery {
  /** The words that must all occur in a row. */
  readonly text: string;
  readonly verdict: string;
  readonly workload: string;
  /** The number of runs to skip, starting with the newest. */
  readonly from: number;
}

export function parseQuery(query: URLSearchParams): RunQuery {
  const from = Number(query.get('from'));
  return {
    text: query.get('q') ?? '',
    verdict: query.get('verdict') ?? '',
    workload: query.get('workload') ?? '',
    from: Number.isSafeInteger(from) && from > 0 ? from : 0,
  };
}

const VERDICTS = ['valid', 'weak', 'invalid', 'unknown', 'unchecked', 'running', 'broken'];

/** Returns the runs that match every word. A number of up to 7 digits must be a prefix of the seed, and a verdict must be the run's. */
export function filterRuns(
  runs: readonly StoredRun[],
  { text, verdict, workload }: RunQuery,
): StoredRun[] {
  const words = text.toLowerCase().split(/\s+/).filter(Boolean);
  return runs.filter((run) => {
    const verdicts: readonly string[] = verdictLabel(run)[1].match(/[a-z]+/g) ?? [];
    if (verdict !== '' && !verdicts.includes(verdict)) return false;
    if (workload !== '' && run.workload !== workload) return false;
    const { id, what, faults, seed, broken, failure } = run;
    const row = [id, run.workload, what, ...faults, 'seed', ...verdicts, broken, failure]
      .join(' ')
      .toLowerCase();
    return words.every((word) => {
      if (VERDICTS.includes(word)) return verdicts.includes(word);
      return /^\d{1,7}$/.test(word) ? `${seed}`.startsWith(word) : row.includes(word);
    });
  });
}

/** The number of rows per page. */
const PAGE_SIZE = 100;

export function listPage(
  store: string,
  runs: readonly StoredRun[],
  hunts: Html | undefined,
  query: RunQuery,
  hasChecker: boolean,
): string {
  const matching = filterRuns(runs, query);
  const bytes = runs.reduce((sum, run) => sum + run.bytes, 0);
  const workloads = [...new Set(runs.map(({ workload }) => workload))].toSorted();
  return servedPage(
    'Runs',
    html`<header>
        <h1>Runs</h1>
        <p class="soft">
          ${store} · ${plural(runs.length, 'run')},
          ${formatBytes(bytes)}${hasChecker && html` · <a href="/page#check">check a history in the browser</a>`}
        </p>
      </header>
      <div id="hunts" data-live>
        ${
          hunts !== undefined &&
          html`<h2>Hunts</h2>
            ${hunts}
            <h2>Recorded runs</h2>`
        }
      </div>
      <form role="search" class="bar" action="/">
        <input
          type="search"
          name="q"
          value="${query.text}"
          placeholder="Search: workload, system, fault, seed"
          aria-label="Search"
          autocomplete="off"
        />
        ${choice('verdict', 'any verdict', VERDICTS, query.verdict)}
        ${choice('workload', 'any workload', workloads, query.workload)}
        <noscript><button>Search</button></noscript>
      </form>
      <form action="/compare">
        <div class="bar">
          <button data-needs="2" data-most="2">Compare two</button>
          <button data-needs="1" formaction="/remove">Remove…</button>
          <span class="said soft" role="status"></span>
        </div>
        <div id="runs" data-live>
          ${runs.length === 0 ? noRuns(store) : renderTable(matching, query)}
        </div>
      </form>`,
  );
}

function choice(name: string, any: string, options: readonly string[], chosen: string): Html {
  return html`<select name="${name}" aria-label="${name}">
    <option value="">${any}</option>
    ${options.map((option) =>
      option === chosen
        ? html`<option selected>${option}</option>`
        : html`<option>${option}</option>`,
    )}
  </select>`;
}

const COLUMNS = ['', 'verdict', 'started (UTC)', 'configuration', 'faults'];

function noRuns(store: string): Html {
  return html`<p>
      There are no runs in ${store} yet. Start one with this command and its progress will appear
      here:
    </p>
    <pre>${rewriteCommands('hermes fuzz')}</pre>`;
}

function renderTable(runs: readonly StoredRun[], query: RunQuery): Html {
  const { from } = query;
  const visibleRuns = runs.slice(from, from + PAGE_SIZE);
  if (visibleRuns.length === 0) return html`<p>No runs match. <a href="/">Show all</a></p>`;
  return html`<table class="runs">
      <thead>
        <tr>
          ${COLUMNS.map((name) => html`<th scope="col">${name}</th>`)}
          ${['seed', 'operations', 'files'].map((name) => html`<th scope="col" class="n">${name}</th>`)}
        </tr>
      </thead>
      <tbody>
        ${visibleRuns.map((run) => runRow(run))}
      </tbody>
    </table>
    <nav class="bar" aria-label="Pages">
      ${from > 0 && html`<a href="${pageUrl(query, from - PAGE_SIZE)}">← newer</a>`}
      <span class="soft"
        >${count(from + 1)} to ${count(from + visibleRuns.length)} of ${count(runs.length)}</span
      >
      ${from + PAGE_SIZE < runs.length && html`<a href="${pageUrl(query, from + PAGE_SIZE)}">older →</a>`}
    </nav>`;
}

function pageUrl({ text, verdict, workload }: RunQuery, from: number): string {
  return `/?${new URLSearchParams({ q: text, verdict, workload, from: `${Math.max(0, from)}` })}`;
}
