/** The routes of `hermes serve`, which present a store's runs as pages and files. */
import { readFile } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { type Context, Hono } from 'hono';
import { UserError } from '../../base/user-error.ts';
import { runDirectory } from '../../history/store.ts';
import { pageFile } from '../../report/html/read-report.ts';
import { linkToList, replaceLinks } from '../../report/html/run-links.ts';
import { removeRuns } from '../../kv/replay/stored-runs.ts';
import { readPlan, readResults } from '../../runner/run/results/read-run.ts';
import { keepSnapshot } from '../../extensions/exact/exact-record.ts';
import { packRun } from './archive.ts';
import { FILE_POLICY, SECURITY_HEADERS, rejectionReason } from './guard.ts';
import { listPage, parseQuery } from './list-page.ts';
import { LiveRun } from './live-run.ts';
import { comparePage, type LoadedRun, removePage, messagePage } from './other-pages.ts';
import { runUrl } from './page-parts.ts';
import {
  toWebStream,
  fileResponse,
  listFiles,
  resolveEntry,
  downloadHeaders,
} from './run-files.ts';
import { runPage } from './run-page.ts';
import { huntList, listHunts } from './stored-hunts.ts';
import { type StoredRun, StoredRuns } from './stored-runs.ts';

export interface AppOptions {
  /** The directory of recorded runs, as the user gave it. */
  readonly store: string;
  /** Returns the HTML of the playground (`hermes page`). Throws if it has not been built. */
  checkerPage(): Promise<string>;
  /** Whether removing runs is disabled, because other machines can reach the server. */
  readonly readOnly?: boolean;
  /** Called for internal errors. */
  onError(error: Error): void;
}

/** Creates the app. It rejects the requests that `guard.ts` does not allow. */
export function createApp({ store, checkerPage, readOnly, onError }: AppOptions): Hono {
  const runs = new StoredRuns(store);
  const live = new Map<string, LiveRun>();
  const pendingReports = new Map<string, Promise<string>>();
  const hasChecker = checkerPage().then(
    () => true,
    () => false,
  );
  const app = new Hono();

  app.use(async (c, next) => {
    const rejection = rejectionReason(c.req.raw);
    if (rejection !== undefined) return c.text(rejection, 403, SECURITY_HEADERS);
    await next();
    for (const [name, value] of Object.entries(SECURITY_HEADERS)) c.res.headers.set(name, value);
  });

  app.get('/', async (c) => {
    const query = parseQuery(new URL(c.req.url).searchParams);
    const [all, hunts] = await Promise.all([runs.all(), huntList(runs.store)]);
    return c.html(listPage(store, all, hunts, query, await hasChecker));
  });

  // Browsers request the favicon automatically, so an empty response avoids a 404.
  app.get('/favicon.ico', (c) => c.body(null, 204));
  app.get('/page', async (c) => c.html(await checkerPage()));

  app.get('/compare', async (c) => {
    const [a, b, extra] = await selectRuns(runs, c.req.queries('run'));
    if (a === undefined || b === undefined || extra !== undefined)
      throw new UserError(
        'A comparison needs exactly two runs.',
        'Select them with the checkboxes.',
      );
    return c.html(comparePage([await readRun(a), await readRun(b)]));
  });

  app.get('/remove', async (c) => {
    const all = await selectRuns(runs, c.req.queries('run'));
    const finished = all.filter(({ goesOn }) => !goesOn);
    if (finished.length === 0)
      throw new UserError(
        'There is nothing to remove.',
        'Active runs cannot be removed. Select finished runs with the checkboxes.',
      );
    return c.html(removePage(finished, all.length - finished.length));
  });

  app.post('/remove', async (c) => {
    if (readOnly === true)
      throw new UserError(
        'Runs cannot be removed while the server is reachable from the network.',
        'Start the server without --host.',
      );
    const names = (await c.req.formData()).getAll('run').map(String);
    const finished = (await selectRuns(runs, names)).filter(({ goesOn }) => !goesOn);
    await removeRuns(
      runs.store,
      finished.map(({ dir }) => dir),
    );
    return c.redirect('/', 303);
  });

  app.get('/pack', async (c) => {
    const [run] = await selectRuns(runs, c.req.queries('run'));
    if (run === undefined) return notFound(c);
    // The recipient of the archive may not have hermes, so the report is included if it can be generated.
    await ensureReport(run).catch(() => undefined);
    await keepSnapshot(run.dir);
    const headers = { 'content-type': 'application/gzip', ...downloadHeaders(`${run.id}.tar.gz`) };
    return c.body(toWebStream(packRun(runs.store, run.id)), 200, headers);
  });

  app.get('/runs/*', async (c) => {
    const path = parseRunPath(c.req.url);
    const run = await runs.at(path);
    if (run === undefined) return (await huntFile(runs.store, path)) ?? notFound(c);
    const inner = path.slice(run.id.length + 1);
    const entry = await resolveEntry(run.dir, inner);
    if (entry === undefined && inner === 'report.html') {
      const report = relative(run.dir, await ensureReport(run));
      return c.redirect(`${runUrl(run, report)}${new URL(c.req.url).search}`, 302);
    }
    if (entry === undefined) return notFound(c);
    if (entry.isDirectory) {
      // Relative links in the page require a URL that ends with a slash.
      if (!new URL(c.req.url).pathname.endsWith('/'))
        return c.redirect(runUrl(run, inner === '' ? '' : `${inner}/`), 302);
      return c.html(runPage(run, inner, await listFiles(entry), await readProgress(run)));
    }
    if (!inner.endsWith('.html')) return fileResponse(entry);
    const page = await readFile(entry.real, 'utf8');
    const headers = { 'content-security-policy': FILE_POLICY };
    if (c.req.query('save') === undefined) return c.html(linkToList(page), 200, headers);
    return c.html(replaceLinks(page), 200, {
      ...headers,
      ...downloadHeaders(`${run.id}-${inner}`),
    });
  });

  app.notFound(notFound);
  app.onError((error, c) => {
    if (error instanceof UserError)
      return c.html(
        messagePage('Request failed', [error.message, error.hint].filter(Boolean).join(' ')),
        400,
      );
    onError(error);
    return c.html(messagePage('Internal error in hermes', error.message), 500);
  });
  return app;

  /** Returns the path of a run's report, generating it if necessary. Concurrent requests share the work. */
  function ensureReport(run: StoredRun): Promise<string> {
    const report =
      pendingReports.get(run.id) ??
      pageFile(run.dir, store).finally(() => pendingReports.delete(run.id));
    pendingReports.set(run.id, report);
    return report;
  }

  async function readProgress(run: StoredRun) {
    if (!run.goesOn) {
      live.delete(run.id);
      return undefined;
    }
    const liveRun = live.get(run.id) ?? new LiveRun(run.dir);
    live.set(run.id, liveRun);
    return liveRun.poll();
  }
}

/** Serves a file of a hunt. Its URL is below `/runs/`, so that the relative links of the hunt's page reach its runs. */
async function huntFile(store: string, path: string): Promise<Response | undefined> {
  const [id = '', ...inner] = path.split('/');
  if (!(await listHunts(store)).includes(id)) return undefined;
  const entry = await resolveEntry(join(store, id), inner.join('/'));
  return entry === undefined || entry.isDirectory ? undefined : fileResponse(entry);
}

function notFound(c: Context): Response | Promise<Response> {
  return c.html(
    messagePage('Not found', 'This page, run or file does not exist. It may have been removed.'),
    404,
  );
}

/** Returns the runs with these names. Unknown names are ignored, so no request can reach outside the store. */
async function selectRuns(runs: StoredRuns, names: readonly string[] = []): Promise<StoredRun[]> {
  return (await runs.all()).filter(({ id }) => names.includes(id));
}

/** Returns the decoded path below `/runs/`, without a trailing slash. */
function parseRunPath(url: string): string {
  const { pathname } = new URL(url);
  try {
    return pathname
      .replace(/^\/runs\//, '')
      .replace(/\/+$/, '')
      .split('/')
      .map(decodeURIComponent)
      .join('/');
  } catch {
    return '';
  }
}

async function readRun(run: StoredRun): Promise<LoadedRun> {
  const files = runDirectory(run.dir);
  const hasChart = (await resolveEntry(run.dir, 'throughput.svg')) !== undefined;
  return {
    run,
    plan: await readPlan(files.plan),
    results: await readResults(files.results),
    hasChart,
  };
}
