/** Renders the verdict of a report, what it means, and what was run. */
import { rewriteCommands } from '../../base/invocation.ts';
import { count, duration, plural } from '../../base/format.ts';
import { describeCoverage } from '../../checkers/steps/trace-text.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import { nameSystem } from '../../runner/plan/system-name.ts';
import { describePlacement } from '../../cluster/regions/regions.ts';
import { outcomeTexts } from '../../runner/run/load/tally.ts';
import type { Results } from '../../runner/run/results/results.ts';
import type { VerdictDocument } from '../../checkers/analyze/verdict-document.ts';
import { modelLines } from '../transaction-text.ts';
import { labelRows, type ContextLine, type Line, selectContext, withText } from '../text.ts';
import { listMaintenanceLines, listCrashPointLines } from '../disk-operations.ts';
import {
  leadersText,
  logRows,
  describeEpisodes,
  describePowerLoss,
  describeFinalPartitions,
  describeHandovers,
  describeServerSettings,
  describeLeaderChanges,
  describeLongestFaults,
  describeOutage,
  describeUpdates,
  describeUpgrade,
  listExitRows,
  listReactions,
} from '../run-text.ts';
import { listSignatures } from '../../checkers/known-failures.ts';
import { narrowPlan } from '../../runner/plan/caveat.ts';
import { describeFailureContext } from '../failure-context.ts';
import { verdictSign } from '../verdict-sign.ts';
import { describeValid, summarizeAnomalies, validLabel } from '../verdict-text.ts';
import { describeDeferred, describeOnlineViolation } from '../online-check-text.ts';
import { type Html, html } from './html.ts';
import type { ReportInput } from './report-input.ts';
import { describeCause, explainVerdict } from './explain-verdict.ts';
import { runLinks } from './run-links.ts';
import { listServiceFaults } from '../service-faults.ts';
import { listNodes } from '../../nemesis/groups.ts';
import { isUnmanaged } from '../../base/deployment-facts.ts';
import { NOT_ATOMIC } from '../../checkers/serial/serial-events.ts';

/** Formats the verdict as one line, such as `valid: 2,000 operations on 10 keys are linearizable`. */
export function formatVerdictLine(verdict: VerdictDocument): string {
  switch (verdict.valid) {
    case true:
      return `${validLabel(verdict)}: ${describeValid({ ...verdict, operations: verdict.ops })}`;
    case false:
      return `invalid: ${summarizeAnomalies(verdict.anomalies)}`;
    case 'unknown':
      return `unknown: ${(verdict.why ?? verdict.reason ?? 'the check was inconclusive').split(/[.:;] /)[0]}`;
  }
}

/** Renders the report's header, which is short so that the evidence of a failure is on the first screen. */
export function verdictSection(input: ReportInput): Html {
  const { verdict, links } = input;
  const { sign, tone } = verdictSign(verdict.valid);
  const caveats = listContext(input).filter(([label]) => label === 'caveat');
  return html`<header>
    ${links !== undefined && runLinks(links.there, links.here)}
    <p class="soft">${describeRun(input)}</p>
    <h1><span class="${tone}">${sign}</span> ${formatVerdictLine(verdict)}</h1>
    ${verdict.valid === 'unknown' && verdict.reason !== NOT_ATOMIC && verdict.why !== undefined && html`<p>${verdict.why}</p>`}
    <p>${explainVerdict(verdict)} ${describeCause(input)}</p>
    ${renderContext(caveats)}
  </header>`;
}

/** Renders the facts of the run and the command that reproduces it. */
export function factsSection(input: ReportInput): Html {
  const { verdict, notes = [], evidenceOnly } = input;
  const allNotes = evidenceOnly === true ? [...notes, largeHistoryNote(verdict)] : notes;
  const lines = [...summaryLines(input), ...allNotes.map((note): Line => ['note', note])];
  return html`<section>
    <h2>Summary</h2>
    ${renderContext(listContext(input).filter(([label]) => label !== 'caveat'))}
    <dl>
      ${lines.map(
        ([label, text]) =>
          html`<dt>${label}</dt>
            <dd>${text}</dd>`,
      )}
    </dl>
    ${renderMissedCrashPoints(input)}
    <details>
      <summary>Checker details</summary>
      <p>${verdict.checker}</p>
      <p class="soft">
        For linearizability, each entry names an algorithm, such as zones or chain, and the number
        of keys that it checked.
      </p>
    </details>
    <h3>Reproduce</h3>
    <pre>${rewriteCommands(input.again)}</pre>
  </section>`;
}

/** There may be dozens, which would push the chart and the logs far down. */
function renderMissedCrashPoints({ results }: ReportInput): Html | undefined {
  const [, ...missed] = listCrashPointLines(results?.diskSteps, true);
  if (missed.length === 0) return undefined;
  return html`<details>
    <summary>${plural(missed.length, 'disk operation')} without a crash</summary>
    <ul>
      ${missed.map(([, text]) => html`<li>${text}</li>`)}
    </ul>
  </details>`;
}

function listContext(input: ReportInput): Line[] {
  const signatures = labelRows('signature', listSignatures(input.verdict));
  return [...selectContext(listCauses(input)), ...signatures];
}

export function listCauses({ plan, verdict, results }: ReportInput): ContextLine[] {
  if (plan === undefined || verdict.valid !== false) return [];
  return describeFailureContext(narrowPlan(plan, results), verdict.anomalies, results?.anomalies);
}

export function renderContext(lines: readonly Line[]): Html | undefined {
  const rows = lines.map(
    ([label, text]) =>
      html`<dt>${label}</dt>
        <dd>
          ${/^https:\S+$/.test(text) ? html`<a href="${text}">${text}</a>` : rewriteCommands(text)}
        </dd>`,
  );
  return rows.length === 0 ? undefined : html`<dl>${rows}</dl>`;
}

function largeHistoryNote({ valid }: VerdictDocument): string {
  return `the history is large, so this page omits its operations${valid === false ? ', except those that show the anomaly' : ''}`;
}

/** Formats the system, seed and date, such as `etcd, 3 nodes · seed 7 · Saturday 19 December 2026, 04:57 UTC`. */
export function describeRun({ name, plan, history: { header } }: ReportInput): string {
  const { nodes = header['nodes'], seed = header['seed'], bugs = [header['bug']] } = plan ?? {};
  const injectedBugs = bugs.filter((bug) => typeof bug === 'string').join(', ');
  const size = plan ? describeSize(plan) : Array.isArray(nodes) && plural(nodes.length, 'node');
  const system = plan && [nameSystem(plan), plan.build?.version].filter(Boolean).join(' ');
  // A history alone does not say which system it tested.
  const tested = injectedBugs === '' ? system : `${system ?? 'a store'} with ${injectedBugs}`;
  const parts = [
    [tested, size].filter(Boolean).join(', ') || undefined,
    typeof seed === 'number' && `seed ${seed}`,
    formatRunDate(name) ?? name,
  ];
  return parts.filter((part) => typeof part === 'string').join(' · ');
}

function describeSize(plan: Plan): string {
  const { nodes, services, workload } = plan;
  if (services !== undefined) return plural(listNodes(services).length, 'service');
  const isService = workload.isTest === true && isUnmanaged(plan);
  return plural(nodes.length, isService ? 'running service' : 'node');
}

/** Formats a run's start time from its directory name, such as `20261219T045732Z-7`. */
export function formatRunDate(name: string): string | undefined {
  const stamp = /^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z/.exec(name);
  if (stamp === null) return undefined;
  const [year, month, day, hour, minute] = stamp.slice(1).map(Number);
  const date = new Date(Date.UTC(year ?? 0, (month ?? 1) - 1, day, hour, minute));
  return `${DATE_FORMAT.format(date)} UTC`;
}

const DATE_FORMAT = new Intl.DateTimeFormat('en-GB', {
  dateStyle: 'full',
  timeStyle: 'short',
  timeZone: 'UTC',
});

function summaryLines({ name, verdict, plan, results, history: { header } }: ReportInput): Line[] {
  const { checkMs, power, consistency, succeeded } = verdict;
  return withText([
    ['run', formatRunDate(name) && name],
    ['succeeded', succeeded === undefined ? undefined : plural(succeeded, 'operation')],
    ['check time', checkMs === null ? undefined : duration(checkMs)],
    ...modelLines(consistency),
    [
      'self-check',
      power &&
        `detected ${count(power.found)} of ${count(power.planted)} violations injected into copies of this history`,
    ],
    ...(plan === undefined ? [['workload', header.workload] as const] : planFacts(plan)),
    ...(results === undefined ? [] : runFacts(results)),
  ]);
}

function runFacts(results: Results): Line[] {
  const { outcomes, durationMs, interrupted, epochs, skipped, notes } = results;
  const interruptionNote = interrupted ? '; interrupted by the user' : '';
  return withText([
    ['caveat', results.valid === false ? undefined : results.caveat],
    ['power loss', describePowerLoss(results)],
    ...logRows(results),
    [
      'clients',
      `${outcomeTexts(outcomes).join(', ')} in ${duration(durationMs)}${interruptionNote}`,
    ],
    ...labelRows('shortfall', results.shortfalls ?? []),
    ['updates', describeUpdates(results)],
    ...labelRows(
      'steps',
      results.steps === undefined ? [] : describeCoverage(results.steps, results.valid !== false),
    ),
    ...listCrashPointLines(results.diskSteps).slice(0, 1),
    ...listMaintenanceLines(results),
    ['not tested', results.untested?.join(', ') || undefined],
    ['longest', describeLongestFaults(results)],
    ['handovers', describeHandovers(results)],
    ['episodes', describeEpisodes(results)],
    ['majorities', describeFinalPartitions(results)],
    ['leader', describeLeaderChanges(results)],
    ...labelRows('services', listServiceFaults(results)),
    ['settings', describeServerSettings(results)],
    ['upgrade', describeUpgrade(results)],
    ['detected', describeOnlineViolation(results)],
    ['deferred', describeDeferred(results)],
    ['outage', results.isTest ? undefined : describeOutage(results)],
    ['views', epochs === null ? undefined : `epoch ${epochs.first} to ${epochs.last}`],
    ['leaders', leadersText(results)],
    ...labelRows('kubernetes', listReactions(results)),
    ...listExitRows(results),
    ...skipped.map(({ kind, reason }): Line => ['skipped', `${kind}: ${reason}`]),
    ...notes.map((note): Line => ['note', note]),
  ]);
}

function planFacts(plan: Plan): Line[] {
  const { system, protocol, bugs, nodes, runtime, workload, clients, seed, commit } = plan;
  const injectedBugs = bugs.length > 0 ? ` with injected ${bugs.join(', ')}` : '';
  return [
    [
      'system',
      `${[system, ''].includes(protocol) ? nameSystem(plan) : `${system}, ${protocol}`}${injectedBugs}, ${plan.regions ? describePlacement(nodes.length, plan.regions) : describeSize(plan)}, ${runtime}`,
    ],
    [
      'workload',
      `${workload.name} on ${plural(workload.keys, 'key')} at a time, ${plural(clients.count, 'client')}`,
    ],
    ['seed', commit === '' ? String(seed) : `${seed} (commit ${commit})`],
  ];
}
