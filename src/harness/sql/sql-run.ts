/** Connects a SQL workload to the target of one run: its schema, its clients and the explanation of a violation. */
import { randomBytes } from 'node:crypto';
import { WorkloadError } from '../../base/client-error.ts';
import { Definite, type Op, type Outcome } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import type { Call } from '../../checkers/calls.ts';
import { toCalls } from '../../checkers/properties/check-property.ts';
import { INVARIANTS, invariants } from '../../checkers/properties/invariants.ts';
import type { Anomaly } from '../../checkers/verdict.ts';
import type { History } from '../../history/event.ts';
import type { NodeInfo, System, Target } from '../target.ts';
import { getSpec, withSpec } from '../target/target-spec.ts';
import { type Script, scriptError } from './script.ts';
import { type ScriptContext, ScriptSession } from './script-session.ts';
import { MAX_SESSIONS, ScheduleSearch } from './search.ts';
import { findSuspects } from './suspects.ts';

const CONNECT_TIMEOUT_MS = 10_000;
/** Without a schedule, this many of the transactions before the violation are listed. */
const MAX_LISTED = 8;

/** Returns the target's access to SQL. Throws a `UserError` if it has none. */
function requireSql({ sql, name }: Target, { file }: Script): NonNullable<Target['sql']> {
  if (sql !== undefined) return sql;
  throw new UserError(
    `${file} needs a SQL database, in a mode that runs every transaction on a writable node, which ${name} is not.`,
    'Use a postgres:// or mysql:// URL in --address, or --target postgres, mariadb or galera.',
  );
}

/** Opens a system whose clients run the script, and creates the script's schema in it. */
export async function openWithScript(
  script: Script,
  target: Target,
  open: (target: Target) => Promise<System>,
): Promise<System> {
  const run = new SqlRun(script, target);
  const system = await open(run.target);
  await run.setUp(system.infos?.[0] as NodeInfo).catch(async (error: unknown) => {
    await system.stop();
    throw error;
  });
  return Object.assign(system, { explain: run.explain.bind(run) });
}

class SqlRun {
  /** The target whose clients run the workload's transactions. */
  readonly target: Target;
  readonly #context: ScriptContext;
  /** The node that the schema was created through, once that has been attempted. */
  #node: NodeInfo | undefined;

  constructor(script: Script, base: Target) {
    this.#context = {
      script,
      access: requireSql(base, script),
      schema: `hermes_sql_${randomBytes(6).toString('hex')}`,
    };
    // The replicas are compared only by the keys of the built-in workloads.
    const { peek: _, ...rest } = base;
    const hooks: Pick<Target, 'connect' | 'teardown'> = {
      connect: async (node, signal) => {
        const session = await this.#open(node, signal);
        const { client } = session;
        return {
          invoke: (op) => invoke(session, op),
          close: async () => client.close(),
          closed: client.closed,
        };
      },
      teardown: async (nodes, signal) => {
        await base.teardown?.(nodes, signal);
        if (this.#node !== undefined)
          await this.#withSessions(1, ([session]) => session.dropSchema());
      },
    };
    this.target = withSpec({ ...rest, ...hooks }, getSpec(base));
  }

  /** Creates the schema. Throws a `UserError` if the set-up fails, or violates an invariant by itself. */
  async setUp(node: NodeInfo): Promise<void> {
    const { file, invariants: queries } = this.#context.script;
    this.#node = node;
    await this.#withSessions(1, async ([session]) => {
      await session.createSchema().catch((error: unknown) => {
        if (!(error instanceof WorkloadError || error instanceof Definite)) this.#node = undefined;
        throw error;
      });
      await session.prepareKey(0);
      const [[name] = []] = await session.findViolations(0);
      if (name !== undefined)
        throw scriptError(
          file,
          queries.get(name)?.line ?? 0,
          `the invariant ${name} returns rows before any transaction has run`,
          'An invariant must select the rows that violate it.',
        );
    }).catch((error: Error) => {
      throw error instanceof UserError
        ? error
        : new UserError(`the set-up of ${file} failed: ${error.message}`);
    });
  }

  /** Searches for a schedule, and returns the details to add to the first violation in the history, if it has one. */
  async explain(history: History, signal: AbortSignal): Promise<Anomaly | undefined> {
    const { script } = this.#context;
    const calls = toCalls(history);
    const [anomaly] = invariants.check(calls).anomalies;
    const violated = calls.all.find(({ invoke: { index } }) => index === anomaly?.operations[0]);
    if (anomaly === undefined || violated === undefined) return undefined;
    const suspects = findSuspects(script, calls.all, violated);
    return this.#withSessions(MAX_SESSIONS, async (sessions) => {
      const search = new ScheduleSearch(script, sessions, anomaly.form ?? '');
      const schedule = await search.find(suspects, signal);
      const cited = schedule?.calls ?? suspects.recent.slice(-MAX_LISTED);
      const [, , columns, rows] = schedule?.violation ?? [];
      const detail = {
        ...anomaly.detail,
        suspects: cited.map(describeTransaction),
        schedulesTried: search.tried,
        ...(schedule && {
          schedule: { setup: schedule.setup, steps: schedule.steps, columns, rows },
        }),
      };
      return {
        ...anomaly,
        operations: [...cited.map((call) => call.invoke.index), ...anomaly.operations],
        detail,
      };
    });
  }

  async #open(node: NodeInfo, signal: AbortSignal): Promise<ScriptSession> {
    return new ScriptSession(this.#context, await this.#context.access.open(node, signal));
  }

  async #withSessions<T>(
    count: number,
    use: (sessions: [ScriptSession, ...ScriptSession[]]) => Promise<T>,
  ): Promise<T> {
    const sessions: ScriptSession[] = [];
    try {
      while (sessions.length < count)
        sessions.push(
          await this.#open(this.#node as NodeInfo, AbortSignal.timeout(CONNECT_TIMEOUT_MS)),
        );
      return await use(sessions as [ScriptSession]);
    } finally {
      for (const { client } of sessions) client.close();
    }
  }
}

async function invoke(session: ScriptSession, { f, key, value }: Op): Promise<Outcome> {
  await session.prepareKey(key);
  const result =
    f === INVARIANTS
      ? await session.findViolations(key)
      : await session.transact({ name: f, key, seed: Number(value) });
  return { type: 'ok', value, result };
}

function describeTransaction({ invoke: { f, key, index }, end }: Call): object {
  return {
    name: f,
    key,
    event: index,
    variables: end?.type === 'ok' ? end.result : 'indeterminate',
  };
}
