/** The infrastructure of a test: the nodes, their network, the history and the log files. */
import { join } from 'node:path';
import { redactLog, rememberSecrets } from '../base/secrets.ts';
import type { TestEvent } from './history.ts';
import { Journal } from './network/journal.ts';
import { Network } from './network/network.ts';
import { seededServices } from './network/services.ts';
import { type NodeExit, Nodes, describeExit } from './nodes/nodes.ts';
import { involvesClient, formatValue } from '../cluster/wire/node-protocol/message.ts';
import { BufferedFile } from './buffered-file.ts';
import { operationText } from './store/history-text.ts';
import type { TestOptions } from './test-options.ts';

export interface LogOptions {
  /** Whether to write `jepsen.log` as JSON Lines. */
  readonly json?: boolean;
  /** These three options print the nodes' stderr, the sent messages and the received messages to the terminal. */
  readonly stderr?: boolean;
  readonly sends?: boolean;
  readonly receives?: boolean;
}

export interface TestBedOptions {
  readonly test: TestOptions;
  readonly log: LogOptions;
  readonly dir: string;
  /** Shows a message to the user immediately. */
  readonly note: (line: string) => void;
  /** Called when a node exits unexpectedly. */
  readonly onCrash: () => void;
}

export class TestBed {
  readonly network: Network;
  readonly nodes: Nodes;
  readonly journal: Journal;
  readonly history: TestEvent[] = [];
  readonly counts = { ok: 0, fail: 0, info: 0, invoke: 0 };
  readonly crashed: NodeExit[] = [];
  /** The protocol violations of nodes that wrote invalid messages. */
  readonly broken: string[] = [];
  readonly #options: TestBedOptions;
  readonly #log: TestLog;
  readonly #began = process.hrtime.bigint();
  #clients = 0;
  #lastMessage = performance.now();
  #longestPause = 0;

  constructor(options: TestBedOptions) {
    this.#options = options;
    const { test, log, dir } = options;
    // The nodes inherit the environment, and may print it.
    rememberSecrets(process.env);
    this.#log = new TestLog(join(dir, 'jepsen.log'), log.json === true);
    this.journal = new Journal(dir);
    this.network = new Network({
      seed: test.seed,
      latency: test.latency,
      journal: this.journal,
      nowUs: () => Math.floor(this.nowNs() / 1000),
      watch: {
        send: (message) => {
          if (!involvesClient(message)) this.#noteServerMessage();
          if (log.sends === true)
            this.#logAndShow(
              'maelstrom net',
              'maelstrom.net',
              `:send ${formatValue(message, 1000)}`,
            );
        },
        recv: (message) => {
          if (log.receives === true)
            this.#logAndShow(
              'maelstrom net',
              'maelstrom.net',
              `:recv ${formatValue(message, 1000)}`,
            );
        },
      },
    });
    for (const [name, respond] of seededServices(test.seed))
      this.network.join(name, (message) => this.network.send(respond(message)));
    this.nodes = new Nodes({
      names: test.nodes,
      bin: test.bin,
      args: test.args,
      logDir: join(dir, 'node-logs'),
      network: this.network,
      nextName: () => this.nextName(),
      onLog: (node, line) => {
        if (log.stderr === true) this.#logAndShow(`${node} stderr`, 'maelstrom.process', line);
      },
      onViolation: (why) => {
        this.broken.push(why);
        this.#warn(why);
      },
      onExit: (exit) => this.#handleCrash(exit),
    });
  }

  /**
   * Returns whether no server has sent a message for `ms`. The silence must also be well above the longest earlier gap,
   * so that a pause between rounds of gossip does not count.
   */
  silentFor(ms: number): boolean {
    return performance.now() - this.#lastMessage > Math.max(ms, 1.5 * this.#longestPause);
  }

  /** Returns an unused client name. */
  nextName(): string {
    return `c${this.#clients++}`;
  }

  /** Returns the time in ns since the test began. */
  nowNs(): number {
    return Number(process.hrtime.bigint() - this.#began);
  }

  record(event: Omit<TestEvent, 'index' | 'time'>): TestEvent {
    const recorded = { index: this.history.length, time: this.nowNs(), ...event };
    this.history.push(recorded);
    if (recorded.process !== 'nemesis') this.counts[recorded.type]++;
    const thread =
      recorded.process === 'nemesis'
        ? 'jepsen nemesis'
        : `jepsen worker ${recorded.process % this.#options.test.concurrency}`;
    this.#log.add(thread, 'jepsen.util', operationText(recorded));
    return recorded;
  }

  log(line: string): void {
    this.#log.add('main', 'jepsen.core', line);
  }

  async close(): Promise<void> {
    this.network.close();
    await this.nodes.stop();
    this.journal.close();
    this.#log.close();
  }

  #handleCrash(exit: NodeExit): void {
    this.crashed.push(exit);
    this.#warn(describeExit(exit));
    this.#options.onCrash();
  }

  #warn(line: string): void {
    this.#log.add('main', 'maelstrom.process', line, 'WARN');
    this.#options.note(line);
  }

  #noteServerMessage(): void {
    const now = performance.now();
    this.#longestPause = Math.max(this.#longestPause, now - this.#lastMessage);
    this.#lastMessage = now;
  }

  /** Writes a line to the log and shows it to the user. */
  #logAndShow(thread: string, logger: string, line: string): void {
    this.#log.add(thread, logger, line);
    this.#options.note(`[${thread}] ${line}`);
  }
}

/** Writes `jepsen.log` in Jepsen's format, with a timestamp, thread and logger on each line. */
class TestLog {
  readonly #file: BufferedFile;
  readonly #isJson: boolean;

  /** Writes JSON Lines instead of text if `isJson` is set. */
  constructor(path: string, isJson: boolean) {
    this.#file = new BufferedFile(path);
    this.#isJson = isJson;
  }

  add(thread: string, logger: string, text: string, level: 'INFO' | 'WARN' = 'INFO'): void {
    const at = new Date().toISOString();
    const message = redactLog(text);
    this.#file.add(
      this.#isJson
        ? `${JSON.stringify({ timestamp: at, level, thread, logger, message })}\n`
        : `${at.slice(0, 10)} ${at.slice(11, 23).replace('.', ',')}{GMT}\t${level}\t[${thread}] ${logger}: ${message}\n`,
    );
  }

  close(): void {
    this.#file.close();
  }
}
