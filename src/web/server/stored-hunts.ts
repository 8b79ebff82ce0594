/** Finds the hunts in a store and renders their list. */
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { HUNT_FILES, HUNT_FORMAT, type HuntResult } from '../../search/hunt/hunt-result.ts';
import { migrateHunt } from '../../search/hunt/migrate-hunt.ts';
import { readDocument } from '../../runner/run/results/read-run.ts';
import { type Html, html } from '../../report/html/html.ts';
import { table } from '../../report/html/tables.ts';
import { describeTime, huntHeadline } from '../../report/hunt/hunt-summary.ts';
import { dayAndTime } from '../../report/run-list-text.ts';
import { verdictSign } from '../../report/verdict-sign.ts';
import { runUrl } from './page-parts.ts';

/** Returns the names of the store's hunt directories, newest first. Symbolic links are not followed. */
export async function listHunts(store: string): Promise<string[]> {
  const entries = await readdir(store, { withFileTypes: true }).catch(() => []);
  return entries
    .filter((entry) => entry.isDirectory() && /^hunt-\d{8}T\d{6}Z-/.test(entry.name))
    .map(({ name }) => name)
    .toSorted()
    .toReversed();
}

const COLUMNS = [
  ...['verdict', 'started (UTC)', 'system', 'result', 'duration'].map((name) => ({ name })),
  { name: 'seed', numeric: true },
];

/** Renders the list of hunts, or returns undefined if the store has none. */
export async function huntList(store: string): Promise<Html | undefined> {
  const rows = await Promise.all((await listHunts(store)).map((id) => huntRow(store, id)));
  return rows.length === 0 ? undefined : table(COLUMNS, rows, Infinity);
}

async function huntRow(store: string, id: string): Promise<Html[]> {
  const result = await readDocument(join(store, id, HUNT_FILES.result), migrateHunt);
  try {
    if (result?.format === HUNT_FORMAT) return cells(id, result);
  } catch {
    // The file has the right format tag but lacks fields, so it is listed like any other unreadable file.
  }
  const reason = `${id}/${HUNT_FILES.result} is missing or is not the result of a hunt`;
  return [
    html`<span class="bad">! broken</span>`,
    ...['', '', reason, '', ''].map((text) => html`${text}`),
  ];
}

function cells(id: string, result: HuntResult): Html[] {
  const { tone, word } = verdictSign(result.valid);
  const { startedAt, system, seed } = result;
  return [
    html`<a class="verdict ${tone}" href="${runUrl({ id }, HUNT_FILES.report)}">${word}</a>`,
    ...[dayAndTime(startedAt), system, huntHeadline(result), describeTime(result), seed].map(
      (text) => html`${text}`,
    ),
  ];
}
