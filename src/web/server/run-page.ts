/** Renders the page of a run directory: its verdict or progress, its files, and buttons to download or remove it. */
import { count, duration, formatBytes, plural } from '../../base/format.ts';
import { rewriteCommands } from '../../base/invocation.ts';
import { formatRunDate } from '../../report/html/verdict-section.ts';
import { type Html, html } from '../../report/html/html.ts';
import type { RunProgress } from './live-run.ts';
import { runUrl, servedPage, verdictLabel } from './page-parts.ts';
import type { StoredRun } from './stored-runs.ts';

export interface FileEntry {
  readonly name: string;
  /** The file's size, or null for a directory. */
  readonly bytes: number | null;
}

/** Renders the page of a run. `path` is the subdirectory to show, or empty for the run directory itself. */
export function runPage(
  run: StoredRun,
  path: string,
  files: readonly FileEntry[],
  live: RunProgress | undefined,
): string {
  const [tone, verdict] = verdictLabel(run);
  const name = run.id.split('/').at(-1) ?? '';
  return servedPage(
    run.id,
    html`<nav aria-label="Breadcrumb">
        <a href="/">Runs</a>
        <a href="${runUrl(run)}">${run.id}</a> ${path !== '' && html`<span>${path}</span>`}
      </nav>
      <div id="about" data-live>
        <h1><span class="${tone}">${verdict}</span> · ${run.workload}</h1>
        ${run.goesOn && html`<span data-goes-on></span>`}
        <p>
          ${[
            run.broken ?? run.what,
            run.seed !== null && `seed ${run.seed}`,
            formatRunDate(name) ?? name,
          ]
            .filter(Boolean)
            .join(' · ')}
        </p>
        ${run.failure !== undefined && html`<p class="bad">${run.failure}</p>`}
        ${live !== undefined && liveSection(live)}
        ${path === '' && !run.goesOn && renderActions(run)}
      </div>
      <h2>Files <span class="said soft" role="status"></span></h2>
      <table id="files" data-live>
        ${files.map(
          (file) =>
            html`<tr>
              <td>
                <a
                  href="${runUrl(run, `${path === '' ? '' : `${path}/`}${file.name}${file.bytes === null ? '/' : ''}`)}"
                  >${file.name}</a
                >
              </td>
              <td class="n">${file.bytes === null ? 'directory' : formatBytes(file.bytes)}</td>
            </tr>`,
        )}
      </table>`,
  );
}

/** Renders the actions for a finished run. */
function renderActions(run: StoredRun): Html {
  const { id, broken } = run;
  const report = runUrl(run, 'report.html');
  return html`<div class="bar">
      ${
        broken === undefined &&
        html`<a class="button first" href="${report}">Open the report</a>
          <a class="button" href="${`${report}?save`}">Save the report</a>`
      }
      <a class="button" href="${`/pack?${new URLSearchParams({ run: id })}`}">Save the whole run</a>
      <a class="button" href="${`/remove?${new URLSearchParams({ run: id })}`}">Remove…</a>
    </div>
    <p class="soft">
      The report is a self-contained HTML file. The whole run is a .tar.gz, which
      <code>${rewriteCommands('hermes runs add FILE')}</code> imports into another store.
    </p>`;
}

function liveSection({ begun, of, seconds, outcomes, perSecond, faults }: RunProgress): Html {
  const kinds = Object.entries(outcomes).map(([kind, times]) => `${kind} ${count(times)}`);
  return html`<section class="live" aria-label="Progress">
    <progress max="${Math.max(of, 1)}" value="${begun}"></progress>
    <p>
      ${count(begun)} of ${plural(of, 'operation')} in ${duration(seconds * 1000)}:
      ${kinds.join(', ')}
    </p>
    <p>${faults.length === 0 ? 'no active faults' : faults.join('; ')}</p>
    ${perSecond.length > 1 && bars(perSecond)}
  </section>`;
}

/** The number of most recent seconds that are drawn. */
const MAX_BARS = 120;

function bars(perSecond: readonly number[]): Html {
  const recentRates = perSecond.slice(-MAX_BARS);
  const max = Math.max(1, ...recentRates);
  return html`<figure>
    <svg viewBox="0 0 ${MAX_BARS} 30" preserveAspectRatio="none" aria-hidden="true">
      ${recentRates.map((n, i) => {
        const height = (30 * n) / max;
        return html`<rect
          class="area"
          x="${i}"
          y="${30 - height}"
          width="0.9"
          height="${height}"
        />`;
      })}
    </svg>
    <figcaption>operations per second, peak ${count(max)}</figcaption>
  </figure>`;
}
