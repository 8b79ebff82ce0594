/**
 * Runs a user's program instead of the target's client, with one process per client. The program gets its node's
 * address from the environment and its requests on standard input, in Maelstrom's protocol (lin-kv and transactions).
 */
import { given } from '../../base/given.ts';
import { Definite, type Op, Unavailable, type Value } from '../../base/operation.ts';
import { redact, rememberSecrets } from '../../base/secrets.ts';
import { UserError } from '../../base/user-error.ts';
import { getSecret, getSpec, withSpec } from '../../cluster/target/target-spec.ts';
import { probePort } from '../../cluster/until-ready.ts';
import { NodeProcess } from '../../cluster/wire/node-protocol/node-process.ts';
import { KEY_DOES_NOT_EXIST, RpcError } from '../../cluster/wire/node-protocol/errors.ts';
import { validateResponse } from '../../cluster/wire/node-protocol/schema.ts';
import { type Body, readMessage } from '../../cluster/wire/node-protocol/message.ts';
import {
  type MicroOperation,
  requestRegister,
  requestTransaction,
  type SendRequest,
} from '../../cluster/wire/node-protocol/requests.ts';
import type { Client } from '../../cluster/target/client.ts';
import type { NodeInfo } from '../../cluster/target/node-info.ts';
import type { Target } from '../../cluster/target.ts';

/** The operations that a `--client` program supports. */
export const CLIENT_OPERATIONS = ['read', 'write', 'cas', 'txn'] as const;

const INIT_MS = 10_000;
const TEMPORARILY_UNAVAILABLE = 11;

/** The system behind `--address` when only the user's program knows how to talk to it. */
export const UNKNOWN_SYSTEM: Target = {
  name: 'external',
  operations: CLIENT_OPERATIONS,
  ports: [],
  ready: probePort,
  connect: () => Promise.reject(new Error('this system is reached only through --client')),
};

/** Returns the target with the program as its client. The program's standard error goes to the file `log`. */
export function withClientProgram(
  target: Target,
  bin: string,
  mode: string | undefined,
  log: string,
): Target {
  // The client program chooses its own key names, so the target's `peek` would not find the program's writes.
  const { peek: _, ...rest } = target;
  const { passwordVariable } = target;
  const open = (node: NodeInfo): Promise<ProgramClient> => {
    const login = given(passwordVariable ? { [passwordVariable]: node.password } : {});
    rememberSecrets({ PASSWORD: node.password });
    const state = JSON.stringify(Object.fromEntries(node.clusterState.entries()));
    const settings = given({ HERMES_MODE: mode, HERMES_CLUSTER_STATE: state });
    const env = { ...addressVariables(node), ...login, ...settings };
    return ProgramClient.open(bin, node, env, log);
  };
  const wrapped: Target = {
    ...rest,
    operations: CLIENT_OPERATIONS,
    connect: open,
    // The client program is started once during setup, so that a broken one is detected before the first operation.
    async setup(nodes, signal) {
      await target.setup?.(nodes, signal);
      await (await open(nodes[0] as NodeInfo)).close();
    },
  };
  return withSpec(wrapped, getSpec(target), getSecret(target));
}

class ProgramClient implements Client {
  readonly closed: Promise<void>;
  readonly #process: NodeProcess;
  readonly #node: string;
  #lastId = 0;
  #onResponse: (body: Body) => void = () => {};
  #exitMessage = '';

  private constructor(bin: string, node: NodeInfo, env: NodeJS.ProcessEnv, log: string) {
    this.#node = node.name;
    this.#process = new NodeProcess({
      bin,
      args: [],
      logFile: log,
      env: { ...process.env, ...env },
      onLine: (line) => this.#read(line),
      onError: () => {},
      onExit: (exitStatus) => {
        this.#exitMessage = `the client program ended ${exitStatus}`;
        this.#onResponse({ type: 'error', code: 13, text: this.#exitMessage });
      },
    });
    this.closed = this.#process.ended;
  }

  /**
   * Starts the client program. It has its own timeout, because starting a program may take longer than opening a
   * connection.
   */
  static async open(
    bin: string,
    node: NodeInfo,
    env: NodeJS.ProcessEnv,
    log: string,
  ): Promise<ProgramClient> {
    const client = new ProgramClient(bin, node, env, log);
    const timer = setTimeout(() => void client.close(), INIT_MS);
    const names = node.places?.map(({ name }) => name) ?? [node.name];
    try {
      const earlyExit = client.closed.then(() => {
        throw new Error(client.#exitMessage || `no response to init within ${INIT_MS / 1000} s`);
      });
      const fields = { node_id: node.name, node_ids: names };
      await Promise.race([client.#request('init', fields, { type: 'init_ok' }), earlyExit]);
      earlyExit.catch(() => {});
      return client;
    } catch (error) {
      await client.close();
      const last = client.#process.stderrTail.slice(-5).map((line) => `\n  ${line}`);
      throw new UserError(
        `--client ${bin}: ${(error instanceof RpcError ? error.text : undefined) ?? (error as Error).message}.${last.join('')}`,
      );
    } finally {
      clearTimeout(timer);
    }
  }

  async invoke(op: Op): Promise<Value> {
    try {
      return await this.#invoke(op);
    } catch (error) {
      if (!(error instanceof RpcError)) throw error;
      const { kind, code, message } = error;
      if (op.f === 'read' && code === KEY_DOES_NOT_EXIST) return null;
      if (code === TEMPORARILY_UNAVAILABLE) throw new Unavailable(message);
      throw kind.definite ? new Definite(kind.name) : error;
    }
  }

  close(): Promise<void> {
    return this.#process.stop();
  }

  async #invoke({ f, key, value }: Op): Promise<Value> {
    if (f !== 'txn') return (await requestRegister(this.#request, [f, key, value])) as Value;
    const txn = value as readonly MicroOperation[];
    const write = txn.some(([step]) => step === 'w') ? 'w' : 'append';
    return (await requestTransaction(this.#request, txn, write)) as Value;
  }

  /**
   * Sends a request to the client program. It has no timeout, because the session enforces one and then closes the
   * client.
   */
  readonly #request: SendRequest = async (type, fields, schema) => {
    const request = { type, ...fields, msg_id: ++this.#lastId };
    const response = await new Promise<Body>((resolve) => {
      this.#onResponse = resolve;
      if (this.#exitMessage !== '') resolve({ type: 'error', code: 13, text: this.#exitMessage });
      this.#process.write(JSON.stringify({ src: 'c1', dest: this.#node, body: request }));
    });
    return validateResponse('the client program', request, response, schema);
  };

  #read(line: string): void {
    const message = readMessage(line);
    if (typeof message === 'string') {
      const text = `the client program printed ${redact(line).slice(0, 80)}: ${message}`;
      this.#onResponse({ type: 'error', code: 13, text });
    } else if (message.body.in_reply_to === this.#lastId) this.#onResponse(message.body);
  }
}

/**
 * Returns the environment variables with the address of the program's node, and those of all nodes if they are known.
 */
function addressVariables(node: NodeInfo): Readonly<Record<string, string>> {
  const { run, name, host, port, places } = node;
  const all = places?.map((node) => `${node.name}=${node.outside}:${node.ports['client']}`);
  return {
    HERMES_RUN: run,
    HERMES_NODE: name,
    HERMES_ADDRESS: `${host}:${port}`,
    ...(all !== undefined && { HERMES_ADDRESSES: all.join(',') }),
  };
}
