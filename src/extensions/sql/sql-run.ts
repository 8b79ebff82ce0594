/** Connects a SQL workload to the target of one run: its data, its clients and the explanation of a violation. */
import { plural } from '../../base/format.ts';
import type { Op, Outcome } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import { INVARIANTS } from '../../checkers/properties/invariants.ts';
import { describeChanges } from '../../checkers/properties/invariants-changes.ts';
import type { History } from '../../history/event.ts';
import { waitAtMost } from '../../cluster/with-timeout.ts';
import type { Client } from '../../cluster/target/client.ts';
import type { NodeInfo } from '../../cluster/target/node-info.ts';
import type { Session, System, SystemEvent } from '../../cluster/system.ts';
import type { Target } from '../../cluster/target.ts';
import { getSpec, withSpec } from '../../cluster/target/target-spec.ts';
import { explainViolation } from './explain-violation.ts';
import type { Invocation } from './interpreter.ts';
import { rejectUnsupported } from './scope.ts';
import { type Definitions, listWrappedTransactions, type Script } from './script.ts';
import { ScriptSession } from './script-session.ts';
import { SetupGate } from './setup-gate.ts';
import type { SqlAccess } from '../../cluster/target/sql-access.ts';
import { adoptDialect } from './sql-workload.ts';
import { scriptError } from './statement.ts';
import { formatVariables } from './value.ts';
import { Workspace } from './workspace.ts';

/** The `setup` hook can be interrupted, but is limited to a minute. A longer set-up continues after it. */
const HOOK_MS = 45_000;
const DROP_TIMEOUT_MS = 25_000;

/** Opens a system whose clients run the script, and sets up the script's data in it. */
export async function openWithScript(
  script: Script,
  variables: Definitions,
  target: Target,
  open: (target: Target) => Promise<System>,
): Promise<System> {
  if (target.sql === undefined)
    throw new UserError(
      `${script.file} needs a SQL database, in a mode that runs every transaction on a writable node, which ${target.name} is not.`,
      'Use a postgres:// or mysql:// URL in --address, or --target postgres, mariadb or galera.',
    );
  adoptDialect(script, target.sql.dialect, variables);
  rejectUnsupported(script);
  const run = new SqlRun(script, target.sql);
  const system = run.wrapSystem(await open(run.wrapTarget(target)));
  await run.setUp(system.infos?.[0] as NodeInfo).catch(async (error: unknown) => {
    await system.stop();
    throw error;
  });
  return system;
}

class SqlRun {
  readonly #script: Script;
  readonly #access: SqlAccess<NodeInfo>;
  readonly #ending = new AbortController();
  /** The client of each transaction, which the history does not record. */
  readonly #clients = new Map<string, number>();
  /** How often each writing line has run, as long as it has not changed a row. */
  readonly #idleRuns = new Map<number, number>();
  #workspace: Workspace | undefined;
  #gate: SetupGate | undefined;
  #setup: Promise<void> | undefined;

  constructor(script: Script, access: SqlAccess<NodeInfo>) {
    this.#script = script;
    this.#access = access;
  }

  wrapTarget(base: Target): Target {
    // The replicas are compared only by the keys of the built-in workloads.
    const { peek: _, ...rest } = base;
    const own = this.#access.setup === undefined ? base : this.#access;
    const hooks: Pick<Target, 'setup' | 'connect' | 'teardown'> = {
      setup: async (nodes, signal) => {
        await own.setup?.(nodes, signal);
        if (this.#ending.signal.aborted) return;
        await waitAtMost(HOOK_MS, this.setUp(nodes[0] as NodeInfo));
      },
      connect: (node, signal) => this.#connect(node, signal),
      teardown: async (nodes, signal) => {
        await this.#drop().finally(() => own === base && base.teardown?.(nodes, signal));
      },
    };
    return withSpec({ ...rest, ...hooks }, getSpec(base));
  }

  wrapSystem(system: System): System {
    const openSession = system.session.bind(system);
    const onEvent = system.onEvent.bind(system);
    const stop = system.stop.bind(system);
    // A running cluster of hermes calls neither hook, but it outlives the run.
    const isAttached = this.#setup === undefined;
    const listeners: ((event: SystemEvent) => void)[] = [];
    const report = (): void => {
      for (const text of this.#takeNotes()) for (const fn of listeners) fn({ type: 'note', text });
    };
    const wrapped = listWrappedTransactions(this.#script).join(', ');
    const text = `there is no BEGIN in ${wrapped}, so hermes added BEGIN and COMMIT. If the application commits each statement separately, as pgbench does, write "-- script" instead of "-- transaction"`;
    let sessions = 0;
    return Object.assign(system, {
      // The clients open their sessions first and in order, and close them when the load ends.
      session: (node: string) => this.#wrapSession(openSession(node), sessions++, report),
      onEvent(fn: (event: SystemEvent) => void): void {
        listeners.push(fn);
        if (wrapped !== '') fn({ type: 'note', text });
        onEvent(fn);
      },
      stop: async () => {
        const left = isAttached
          ? await this.#drop().catch((error: Error) => error.message)
          : undefined;
        this.#ending.abort();
        return { left: [...(left === undefined ? [] : [left]), ...(await stop()).left] };
      },
      explain: async (history: History, signal: AbortSignal) => {
        await this.#gate?.admit();
        const workspace = this.#workspace as Workspace;
        return explainViolation(workspace, history, (op) => this.#toInvocation(op), signal);
      },
    });
  }

  /** Runs the first set-up, once. Throws a `UserError` if it fails, or violates an invariant by itself. */
  setUp(node: NodeInfo): Promise<void> {
    const { file } = this.#script;
    this.#setup ??= this.#createData(node).catch((error: Error & { line?: number }) => {
      if (error instanceof UserError) throw error;
      if (error.line !== undefined) throw scriptError(file, error.line, error.message);
      throw new UserError(`the set-up of ${file} failed: ${error.message}`);
    });
    return this.#setup;
  }

  async #createData(node: NodeInfo): Promise<void> {
    const { signal } = this.#ending;
    const { file, invariants } = this.#script;
    const workspace = (this.#workspace = new Workspace(this.#script, this.#access, node));
    await workspace.create();
    const startMs = performance.now();
    await workspace.setUp(signal);
    this.#gate = new SetupGate(workspace, performance.now() - startMs, signal);
    const [[name] = []] = await workspace.withSessions(signal, async (connect) => {
      const session = new ScriptSession(workspace, await connect(workspace.sandbox.login));
      await session.prepareKey(0);
      return session.findViolations(0);
    });
    if (name !== undefined)
      throw scriptError(
        file,
        invariants.get(name)?.line ?? 0,
        `the invariant ${name} returns rows before any transaction has run`,
        'An invariant must select the rows that violate it.',
      );
  }

  async #drop(): Promise<undefined> {
    this.#ending.abort();
    await Promise.allSettled([this.#setup, this.#gate?.admit()]);
    const workspace = this.#workspace;
    this.#workspace = undefined;
    await workspace?.drop(AbortSignal.timeout(DROP_TIMEOUT_MS)).catch((error: Error) => {
      throw new Error(`${workspace.context.name} was not dropped: ${error.message}`);
    });
  }

  async #connect(node: NodeInfo, signal: AbortSignal): Promise<Client> {
    const workspace = this.#workspace as Workspace;
    const client = await this.#access.open(node, signal, workspace.sandbox.login);
    const session = new ScriptSession(workspace, client);
    return {
      invoke: (op) => (this.#gate as SetupGate).run(session, op, () => this.#invoke(session, op)),
      close: async () => session.close(),
      closed: client.closed,
    };
  }

  #wrapSession(session: Session, client: number, onClose: () => void): Session {
    let isClosed = false;
    return {
      onUp: (fn) => session.onUp(fn),
      submit: (op, done) => {
        const submit = (): void => {
          this.#clients.set(identify(op), client);
          if (!isClosed) session.submit(op, done);
        };
        const repetition = this.#gate?.admit(op.key);
        if (repetition === undefined) submit();
        else void repetition.then(submit);
      },
      close: () => {
        isClosed = true;
        session.close();
        onClose();
      },
    };
  }

  #toInvocation(op: Op): Invocation {
    const client = this.#clients.get(identify(op)) ?? 0;
    return { name: op.f, key: op.key, seed: Number(op.value), client };
  }

  async #invoke(session: ScriptSession, op: Op): Promise<Outcome> {
    const { f, key, value } = op;
    const invocation = this.#toInvocation(op);
    await session.prepareKey(key);
    if (f === INVARIANTS) return { type: 'ok', value, result: await session.findViolations(key) };
    const [variables, { attemptedLines, changedLines }] = await session.transact(invocation);
    for (const line of attemptedLines)
      this.#idleRuns.set(line, (this.#idleRuns.get(line) ?? 0) + 1);
    for (const line of changedLines) this.#idleRuns.set(line, -Infinity);
    const result = describeChanges(formatVariables(variables), [...changedLines]);
    return { type: 'ok', value, result };
  }

  #takeNotes(): string[] {
    const idle = [...this.#idleRuns].filter(([, runs]) => runs > 0);
    this.#idleRuns.clear();
    return idle.map(
      ([line, runs]) =>
        `${this.#script.file}:${line} ran ${plural(runs, 'time')} but never changed a row, so its effect was not tested`,
    );
  }
}

function identify({ f, key, value }: Op): string {
  return `${f} ${key} ${Number(value)}`;
}
