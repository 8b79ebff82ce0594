/** The types of a test file, which describes a system, the actions of its clients, and what must be true. */
import type { Random } from '../../base/random.ts';
import type { Checker, Model, NondeterministicModel } from '../../checkers/checker.ts';
import type { Workload } from '../../runner/clients/workload.ts';
import type { OptionInputs } from '../../runner/options/option.ts';
import type { PLAN_OPTIONS, RUN_OPTIONS } from '../../runner/options/option-table.ts';
import type { Target } from '../../cluster/target.ts';
import type { Exemptions } from '../../checkers/serial/serial-events.ts';

/** The responses of a user's service have whatever shape that service gives them. */
// oxlint-disable-next-line typescript/no-explicit-any
type Untyped = any;
type Awaitable<T> = T | Promise<T>;

export type Duration = `${number}${'us' | 'ms' | 's' | 'm' | 'h' | 'd' | 'w'}`;

/** Resolves with the body of a 2xx response, parsed if it is JSON. Any other status is an `HttpError`. A GET has no body. */
type Request = <T = Untyped>(
  path: string,
  body?: unknown,
  headers?: Readonly<Record<string, string>>,
) => Promise<T>;

export interface HttpResponse<T = Untyped> {
  readonly status: number;
  /** The names are in lower case. Each value is a string, except for the list in `set-cookie`. */
  readonly headers: Readonly<Record<string, Untyped>>;
  readonly body: T;
}

/** The error for a response whose status is not 2xx. Its message is `HTTP` and the status. */
export interface HttpError extends Error, HttpResponse {}

interface Http extends Readonly<Record<'get' | 'post' | 'put' | 'patch' | 'delete', Request>> {
  /** Sends a request with any method, and resolves with the whole response, which may be a redirect. */
  readonly request: <T = Untyped>(
    method: string,
    ...rest: Parameters<Request>
  ) => Promise<HttpResponse<T>>;
}

export interface Access {
  /** Sends JSON to this client's service, or to the service that a full URL names. It keeps cookies, and never retries. */
  readonly http: Http;
  /** Replaces the service and port in a URL with a loopback address that leads to them. */
  readonly url: (url: string) => Promise<string>;
  /** The service that this client was assigned to. */
  readonly service: string;
  /** It aborts when hermes stops waiting. */
  readonly signal: AbortSignal;
}

export interface Context<Client, Setup = Untyped, Prepared = Untyped> extends Access {
  /** What `connect` returned. */
  readonly client: Client;
  /** A name that is unique to the run, and consists of letters, digits and hyphens. */
  readonly key: string;
  /** What `setup` returned. */
  readonly setup: Setup;
  /** What `prepare` returned for the key. */
  readonly prepared: Prepared;
}

/** The context of a function that concerns no single key. */
export type RunContext<Client, Setup = Untyped> = Omit<Context<Client, Setup, undefined>, 'key'>;

/** One call of an action. */
export interface Operation {
  readonly action: string;
  readonly id: number;
  readonly input: Untyped;
  readonly result?: Untyped;
  readonly error?: string;
  readonly startMs: number;
  readonly endMs: number;
}

/** Everything that is known about one key. Each list is in the order of invocation. */
export interface Observation<State> {
  readonly ok: readonly Operation[];
  readonly failed: readonly Operation[];
  readonly indeterminate: readonly Operation[];
  readonly state: State;
}

export interface FaultContext<Client> extends RunContext<Client> {
  readonly random: Random;
  /** Kills a service, and restarts it when the fault ends. With `wipe`, it loses its files. */
  readonly kill: (service: string, options?: { readonly wipe?: boolean }) => Promise<void>;
  /** Runs a command in a service: a program and its arguments, or a line for `sh`. Resolves with its output if it succeeds. */
  readonly exec: (service: string, command: string | readonly string[]) => Promise<string>;
}

export interface CustomFault<Client> {
  readonly name: string;
  readonly duration?: Duration;
  /** Returns JSON that describes what it did, or undefined if it did nothing. */
  start(context: FaultContext<Client>): Promise<unknown>;
  /** Receives what `start` returned. It is retried if it throws. */
  stop?(context: FaultContext<Client>, started: Untyped): Promise<unknown>;
}

export interface BuiltInFault {
  readonly kind: string;
  /** A name, or a pattern such as `worker*`. Each turn of the fault affects one of the services that match. */
  readonly services: string;
  readonly duration?: Duration;
}

/** A process of this machine that hermes starts, in the directory of the test file. */
export interface Process {
  /** A line for `sh`, such as `npm start`. Its environment has a free `PORT`, and an empty directory in `DATA_DIR`. */
  readonly command: string;
  /** The default is 1. Several instances are numbered, as in `api1` and `api2`. */
  readonly instances?: number;
  /** Further variables. A value may refer to `$PORT`, `$DATA_DIR` or the port of a process, such as `$REDIS_PORT`. */
  readonly env?: Readonly<Record<string, string | undefined>>;
  /** The port of an application that ignores `PORT`. */
  readonly port?: number;
  /** Set this to false for a process that opens no port, such as a worker. */
  readonly listens?: boolean;
  /** An HTTP path that responds once the process is ready. By default, it is ready when it listens. */
  readonly ready?: string;
}

/** An action's name, or a function that chooses one. */
export type Generator =
  | string
  | ((at: { thread: number; threads: number; timeMs: number; random: Random }) => string);

export type Assertions<State> = Readonly<
  Record<string, (observation: Observation<State>) => boolean>
>;

/** The index signature lets a test without inputs be passed where any test is expected. */
type InputGenerators<Inputs> = {
  readonly [Name in keyof Inputs]: (random: Random) => Inputs[Name];
} & Readonly<Record<string, (random: Random) => unknown>>;
type InputOf<Inputs, Name> = Name extends keyof Inputs ? Inputs[Name] : null;
type Options = OptionInputs<typeof PLAN_OPTIONS> & OptionInputs<typeof RUN_OPTIONS>;

/** A test also accepts the options of `fuzz()`. Its paths are relative to its file. */
export interface Test<
  Client = Untyped,
  State = Untyped,
  Inputs = Untyped,
  Names extends string = string,
  Setup = Untyped,
  Prepared = Untyped,
> extends Omit<Options, 'target' | 'setup' | 'workload' | 'model'> {
  /** The name of the test in summaries. The default is the name of its file. */
  readonly name?: string;
  readonly target?: string | Target;
  /** The processes of the system, by name. They start in this order, each once the previous one is ready. */
  readonly processes?: Readonly<Record<string, Process>>;
  /** The services that exit by design after a delay, as after a lost lease. Each is a name, or a pattern such as `worker*`. */
  readonly mayExit?: readonly string[];
  /** How long the system may take, after the last fault, to satisfy `eventually` and to recover. It is always waited out. */
  readonly settle?: Duration;
  /** How long an action or an observation may take. The default is 5 s, or more if they are slow. */
  readonly timeout?: Duration;

  /** Creates the `client` of each simulated user, and again after an indeterminate outcome. */
  readonly connect?: (access: Access) => Awaitable<Client>;
  /** Runs once before the first action. With `compose`, it may be a shell command, as in `--setup`. */
  readonly setup?: ((context: RunContext<Client, undefined>) => Awaitable<Setup>) | string;
  /** Runs once at the end, and receives every key that the run used. */
  readonly teardown?: (
    context: RunContext<Client, NoInfer<Setup>> & { readonly keys: readonly string[] },
  ) => Awaitable<unknown>;
  /** Runs before the first action on each key. */
  readonly prepare?: (context: Context<Client, NoInfer<Setup>, undefined>) => Awaitable<Prepared>;
  /** Draws the `input` of the action with the same name. */
  readonly inputs?: InputGenerators<Inputs>;
  readonly actions: {
    readonly [Name in Names]: (
      context: Context<Client, NoInfer<Setup>, NoInfer<Prepared>> & {
        readonly id: number;
        readonly input: InputOf<Inputs, Name>;
      },
    ) => Awaitable<unknown>;
  };
  /** Returns the state of a key. Without it, the state is null. */
  readonly observe?: (
    context: Context<Client, NoInfer<Setup>, NoInfer<Prepared>>,
  ) => Awaitable<State>;
  /**
   * Whether concurrent calls must end as in some serial order, and an interrupted call as if it had happened or had not. A test
   * with `observe` and no assertions or checks gets this comparison by default, but a difference then makes it only unknown.
   */
  readonly atomic?: boolean | Exemptions;
  /** These must hold for every observation. */
  readonly always?: Assertions<NoInfer<State>>;
  /** These must hold for the last observation of each key. */
  readonly eventually?: Assertions<NoInfer<State>>;
  /** Each of these must hold for some observation, or else the verdict is unknown. */
  readonly sometimes?: Assertions<NoInfer<State>>;

  /** Replaces the default faults. The entries run in turn, and a string has the syntax of `--nemesis`. */
  readonly faults?: readonly (string | BuiltInFault | CustomFault<NoInfer<Client>>)[];
  readonly generator?: Generator | Workload;
  readonly checks?: readonly (string | Checker)[];
  readonly model?: string | Model<Untyped> | NondeterministicModel<Untyped>;
}
