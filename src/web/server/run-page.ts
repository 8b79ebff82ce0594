/** The page of a run's folder: its verdict or progress, its files, and buttons to save or remove it. */
import { count, duration, plural } from '../../base/figures.ts';
import { pasteable } from '../../base/pasteable.ts';
import { size } from '../../report/kept-text.ts';
import { dateOf } from '../../report/html/verdict-section.ts';
import { type Html, html } from '../../report/html/html.ts';
import type { LiveLook } from './live-run.ts';
import { addressOf, servedPage, verdictOf } from './page-parts.ts';
import type { StoredRun } from './stored-runs.ts';

export interface ShownFile {
  readonly name: string;
  /** Null: a folder. */
  readonly bytes: number | null;
}

/** `path`: the folder to show, relative to the run's; empty: the run's own. */
export function runPage(
  run: StoredRun,
  path: string,
  files: readonly ShownFile[],
  live: LiveLook | undefined,
): string {
  const [tone, verdict] = verdictOf(run);
  const name = run.id.split('/').at(-1) ?? '';
  return servedPage(
    run.id,
    html`<nav aria-label="Where this is">
        <a href="/">Runs</a>
        <a href="${addressOf(run)}">${run.id}</a> ${path !== '' && html`<span>${path}</span>`}
      </nav>
      <div id="about" data-live>
        <h1><span class="${tone}">${verdict}</span> · ${run.workload}</h1>
        ${run.goesOn && html`<span data-goes-on></span>`}
        <p>
          ${[run.broken ?? run.what, run.seed !== null && `seed ${run.seed}`, dateOf(name) ?? name]
            .filter(Boolean)
            .join(' · ')}
        </p>
        ${live !== undefined && liveSection(live)} ${path === '' && !run.goesOn && ways(run)}
      </div>
      <h2>Files <span class="said soft" role="status"></span></h2>
      <table id="files" data-live>
        ${files.map(
          (file) =>
            html`<tr>
              <td>
                <a
                  href="${addressOf(run, `${path === '' ? '' : `${path}/`}${file.name}${file.bytes === null ? '/' : ''}`)}"
                  >${file.name}</a
                >
              </td>
              <td class="n">${file.bytes === null ? 'folder' : size(file.bytes)}</td>
            </tr>`,
        )}
      </table>`,
  );
}

/** What can be done with a run that is over. */
function ways(run: StoredRun): Html {
  const { id, broken } = run;
  const report = addressOf(run, 'report.html');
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
      The report is one file that opens anywhere. The whole run is a .tar.gz, which
      <code>${pasteable('hermes runs add FILE')}</code> takes into another store.
    </p>`;
}

function liveSection({ begun, of, seconds, outcomes, perSecond, faults }: LiveLook): Html {
  const kinds = Object.entries(outcomes).map(([kind, times]) => `${kind} ${count(times)}`);
  return html`<section class="live" aria-label="Progress">
    <progress max="${Math.max(of, 1)}" value="${begun}"></progress>
    <p>
      ${count(begun)} of ${plural(of, 'operation')} in ${duration(seconds * 1000)}:
      ${kinds.join(', ')}
    </p>
    <p>${faults.length === 0 ? 'no fault is on' : faults.join('; ')}</p>
    ${perSecond.length > 1 && bars(perSecond)}
  </section>`;
}

/** How many of the last seconds are drawn. */
const MOST_BARS = 120;

function bars(perSecond: readonly number[]): Html {
  const shown = perSecond.slice(-MOST_BARS);
  const most = Math.max(1, ...shown);
  return html`<figure>
    <svg viewBox="0 0 ${MOST_BARS} 30" preserveAspectRatio="none" aria-hidden="true">
      ${shown.map((n, i) => {
        const height = (30 * n) / most;
        return html`<rect
          class="area"
          x="${i}"
          y="${30 - height}"
          width="0.9"
          height="${height}"
        />`;
      })}
    </svg>
    <figcaption>operations per second, at most ${count(most)}</figcaption>
  </figure>`;
}
