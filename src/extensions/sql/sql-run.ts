/** Connects a SQL workload to the target of one run: its data, its clients and the explanation of a violation. */
import { plural } from '../../base/format.ts';
import type { Op, Outcome } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import { INVARIANTS } from '../../checkers/properties/invariants.ts';
import { describeChanges } from '../../checkers/properties/invariants-changes.ts';
import type { History } from '../../history/event.ts';
import { waitAtMost } from '../../base/timers.ts';
import type { Client } from '../../cluster/target/client.ts';
import type { NodeInfo } from '../../cluster/target/node-info.ts';
import type { Session, System } from '../../cluster/system.ts';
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
import type { Anomaly } from '../../checkers/verdict.ts';
import type { Requirement } from '../../runner/requirements/requirement.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import type { RunControls, RunExtension } from '../../runner/run/run-extension.ts';

/** The `setup` hook can be interrupted, but is limited to a minute. A longer set-up continues after it. */
const HOOK_MS = 45_000;
const DROP_TIMEOUT_MS = 25_000;

export class SqlRun implements RunExtension {
  readonly #script: Script;
  readonly #variables: Definitions;
  readonly #usesServerLevel: boolean;
  readonly #ending = new AbortController();
  /** The client of each transaction, which the history does not record. */
  readonly #clients = new Map<string, number>();
  /** How often each writing line has run, as long as it has not changed a row. */
  readonly #idleRuns = new Map<number, number>();
  #workspace: Workspace | undefined;
  #gate: SetupGate | undefined;
  #setup: Promise<void> | undefined;
  #access!: SqlAccess<NodeInfo>;
  /** A running cluster of hermes calls no hook of the target, but it outlives the run. */
  #isAttached = false;
  #run: RunControls | undefined;

  constructor(script: Script, { variables = {}, usesServerLevel }: Plan['workload']) {
    this.#script = script;
    this.#variables = variables;
    this.#usesServerLevel = usesServerLevel === true;
  }

  wrapTarget(base: Target): Target {
    if (base.sql === undefined)
      throw new UserError(
        `${this.#script.file} needs a SQL database, in a mode that runs every transaction on a writable node, which ${base.name} is not.`,
        'Use a postgres:// or mysql:// URL in --address, or --target postgres, mariadb or galera.',
      );
    this.#access = base.sql;
    adoptDialect(this.#script, base.sql.dialect, this.#variables);
    rejectUnsupported(this.#script);
    // The replicas are compared only by the keys of the built-in workloads.
    const { peek: _, ...rest } = base;
    const own = this.#access.setup === undefined ? base : this.#access;
    const hooks: Pick<Target, 'setup' | 'connect' | 'teardown'> = {
      setup: async (nodes, signal) => {
        await own.setup?.(nodes, signal);
        if (this.#ending.signal.aborted) return;
        await waitAtMost(HOOK_MS, this.#setUp(nodes[0] as NodeInfo));
      },
      connect: (node, signal) => this.#connect(node, signal),
      teardown: async (nodes, signal) => {
        await this.#drop().finally(() => own === base && base.teardown?.(nodes, signal));
      },
    };
    return withSpec({ ...rest, ...hooks }, getSpec(base));
  }

  prepare(system: System): Promise<void> {
    this.#isAttached = this.#setup === undefined;
    return this.#setUp(system.infos?.[0] as NodeInfo);
  }

  wrapSession(session: Session, client = 0): Session {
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
      },
    };
  }

  start(run: RunControls): void {
    this.#run = run;
    const { isolation, notes, supplement } = this.#workspace as Workspace;
    const origin = this.#usesServerLevel ? ", the server's default (change with --mode)" : '';
    const level = `the isolation level was ${isolation.toUpperCase()}${origin}`;
    for (const note of [level, ...supplement.notes, ...notes])
      run.emit({ type: 'note', text: note });
    const wrapped = listWrappedTransactions(this.#script).join(', ');
    const text = `there is no BEGIN in ${wrapped}, so hermes added BEGIN and COMMIT. If the application commits each statement separately, as pgbench does, write "-- script" instead of "-- transaction"`;
    if (wrapped !== '') run.emit({ type: 'note', text });
  }

  conclude(done: () => void): void {
    for (const [line, runs] of this.#idleRuns) {
      const text = `${this.#script.file}:${line} ran ${plural(runs, 'time')} but never changed a row, so its effect was not tested`;
      if (runs > 0) this.#run?.emit({ type: 'note', text });
    }
    done();
  }

  /** No evidence can meet these. They apply to custom checkers too, which do not read the omissions in the header. */
  listRequirements(): Requirement[] {
    return (this.#script.supplement?.omissions ?? []).map((omission) => ({
      ...omission,
      name: omission.problem,
      level: 'premise',
      reason: 'not-applicable',
    }));
  }

  async explain(history: History, signal: AbortSignal): Promise<Anomaly | undefined> {
    await this.#gate?.admit();
    const workspace = this.#workspace as Workspace;
    return explainViolation(workspace, history, (op) => this.#toInvocation(op), signal);
  }

  async close(): Promise<string[]> {
    const left = this.#isAttached
      ? await this.#drop().catch((error: Error) => error.message)
      : undefined;
    this.#ending.abort();
    return left === undefined ? [] : [left];
  }

  /** Runs the first set-up, once. Throws a `UserError` if it fails, or violates an invariant by itself. */
  #setUp(node: NodeInfo): Promise<void> {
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
    if (this.#usesServerLevel) await workspace.adoptServerLevel(signal);
    const startMs = performance.now();
    await workspace.setUp(signal);
    this.#script.supplement = workspace.supplement;
    this.#gate = new SetupGate(workspace, performance.now() - startMs, signal);
    const [[name] = []] = await workspace.withSessions(signal, async (connect) => {
      const session = new ScriptSession(workspace, await connect(workspace.sandbox.login));
      await session.prepareKey(0);
      return session.findViolations(0);
    });
    // An omission may have caused the violation, and the verdict will name it.
    if (name !== undefined && workspace.supplement.omissions.length === 0)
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
}

function identify({ f, key, value }: Op): string {
  return `${f} ${key} ${Number(value)}`;
}
