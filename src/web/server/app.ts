/** The routes of `hermes serve`, which present a store's runs as pages and files. */
import { relative } from 'node:path';
import { type Context, Hono } from 'hono';
import { UserError } from '../../base/user-error.ts';
import { runFolder } from '../../history/store.ts';
import { pageFile } from '../../report/html/read-report.ts';
import { removeRuns } from '../../kv/replay/kept-runs.ts';
import { readDocument } from '../../harness/runner/read-run.ts';
import { packRun } from './archive.ts';
import { GUARDING_HEADERS, refusal } from './guard.ts';
import { listPage, wantedOf } from './list-page.ts';
import { LiveRun } from './live-run.ts';
import { comparePage, type ReadRun, removePage, sentencePage } from './other-pages.ts';
import { addressOf } from './page-parts.ts';
import { bodyOf, fileResponse, filesIn, placeIn, savedAs } from './run-files.ts';
import { runPage } from './run-page.ts';
import { type StoredRun, StoredRuns } from './stored-runs.ts';

export interface ServedStore {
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
export function servedStore({ store, checkerPage, readOnly, onError }: ServedStore): Hono {
  const runs = new StoredRuns(store);
  const live = new Map<string, LiveRun>();
  const making = new Map<string, Promise<string>>();
  const hasChecker = checkerPage().then(
    () => true,
    () => false,
  );
  const app = new Hono();

  app.use(async (c, next) => {
    const refused = refusal(c.req.raw);
    if (refused !== undefined) return c.text(refused, 403, GUARDING_HEADERS);
    await next();
    for (const [name, value] of Object.entries(GUARDING_HEADERS)) c.res.headers.set(name, value);
  });

  app.get('/', async (c) => {
    const wanted = wantedOf(new URL(c.req.url).searchParams);
    return c.html(listPage(store, await runs.all(), wanted, await hasChecker));
  });

  // Browsers request this automatically.
  app.get('/favicon.ico', (c) => c.body(null, 204));
  app.get('/page', async (c) => c.html(await checkerPage()));

  app.get('/compare', async (c) => {
    const [a, b, more] = await chosen(runs, c.req.queries('run'));
    if (a === undefined || b === undefined || more !== undefined)
      throw new UserError(
        'A comparison needs exactly two runs.',
        'Select them with the checkboxes.',
      );
    return c.html(comparePage([await readRun(a), await readRun(b)]));
  });

  app.get('/remove', async (c) => {
    const all = await chosen(runs, c.req.queries('run'));
    const over = all.filter(({ goesOn }) => !goesOn);
    if (over.length === 0)
      throw new UserError(
        'There is nothing to remove.',
        'Active runs cannot be removed. Select finished runs with the checkboxes.',
      );
    return c.html(removePage(over, all.length - over.length));
  });

  app.post('/remove', async (c) => {
    if (readOnly === true)
      throw new UserError(
        'Runs cannot be removed while the server is reachable from the network.',
        'Start the server without --host.',
      );
    const names = (await c.req.formData()).getAll('run').map(String);
    const over = (await chosen(runs, names)).filter(({ goesOn }) => !goesOn);
    await removeRuns(
      runs.store,
      over.map(({ dir }) => dir),
    );
    return c.redirect('/', 303);
  });

  app.get('/pack', async (c) => {
    const [run] = await chosen(runs, c.req.queries('run'));
    if (run === undefined) return notFound(c);
    // The receiver may not have hermes, so the report is included if one can be made.
    await reportOf(run).catch(() => undefined);
    const headers = { 'content-type': 'application/gzip', ...savedAs(`${run.id}.tar.gz`) };
    return c.body(bodyOf(packRun(runs.store, run.id)), 200, headers);
  });

  app.get('/runs/*', async (c) => {
    const path = pathOf(c.req.url);
    const run = await runs.at(path);
    if (run === undefined) return notFound(c);
    const inner = path.slice(run.id.length + 1);
    const place = await placeIn(run.dir, inner);
    if (place === undefined && inner === 'report.html') {
      const made = relative(run.dir, await reportOf(run));
      return c.redirect(addressOf(run, made), 302);
    }
    if (place === undefined) return notFound(c);
    if (place.isFolder) {
      // Relative links in the page require a URL that ends with a slash.
      if (!new URL(c.req.url).pathname.endsWith('/'))
        return c.redirect(addressOf(run, inner === '' ? '' : `${inner}/`), 302);
      return c.html(runPage(run, inner, await filesIn(place), await liveLook(run)));
    }
    const saved = c.req.query('save') === undefined ? undefined : `${run.id}-${inner}`;
    return fileResponse(place, saved);
  });

  app.notFound(notFound);
  app.onError((error, c) => {
    if (error instanceof UserError)
      return c.html(
        sentencePage('Request failed', [error.message, error.hint].filter(Boolean).join(' ')),
        400,
      );
    onError(error);
    return c.html(sentencePage('Internal error in hermes', error.message), 500);
  });
  return app;

  /** Returns the path of a run's report, generating it if necessary. Concurrent requests share the work. */
  function reportOf(run: StoredRun): Promise<string> {
    const made =
      making.get(run.id) ?? pageFile(run.dir, store).finally(() => making.delete(run.id));
    making.set(run.id, made);
    return made;
  }

  async function liveLook(run: StoredRun) {
    if (!run.goesOn) {
      live.delete(run.id);
      return undefined;
    }
    const known = live.get(run.id) ?? new LiveRun(run.dir);
    live.set(run.id, known);
    return known.look();
  }
}

function notFound(c: Context): Response | Promise<Response> {
  return c.html(
    sentencePage('Not found', 'This page, run or file does not exist. It may have been removed.'),
    404,
  );
}

/** Returns the runs with these names. Unknown names are ignored, so no request can reach outside the store. */
async function chosen(runs: StoredRuns, names: readonly string[] = []): Promise<StoredRun[]> {
  return (await runs.all()).filter(({ id }) => names.includes(id));
}

/** Returns the decoded path below `/runs/`, without a trailing slash. */
function pathOf(url: string): string {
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

async function readRun(run: StoredRun): Promise<ReadRun> {
  const files = runFolder(run.dir);
  const drawn = (await placeIn(run.dir, 'throughput.svg')) !== undefined;
  return {
    run,
    plan: await readDocument(files.plan),
    results: await readDocument(files.results),
    drawn,
  };
}
