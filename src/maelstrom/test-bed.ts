/** The infrastructure of a test: the nodes, their network, the history and the log files. */
import { join } from 'node:path';
import type { TestEvent } from './history.ts';
import { Journal } from './network/journal.ts';
import { Network } from './network/network.ts';
import { seededServices } from './network/services.ts';
import { type NodeExit, Nodes, lastWords } from './nodes/nodes.ts';
import { isOfClient, shown } from '../harness/wire/node-protocol/message.ts';
import { GrowingFile } from './store/growing-file.ts';
import { operationText } from './store/history-text.ts';
import type { TestOptions } from './test-options.ts';

export interface LogOptions {
  /** Whether to write `jepsen.log` as JSON Lines. */
  readonly json?: boolean;
  /** Whether to also print the nodes' stderr, the sent messages and the received messages. */
  readonly stderr?: boolean;
  readonly sends?: boolean;
  readonly receives?: boolean;
}

export interface TestBedOptions {
  readonly test: TestOptions;
  readonly log: LogOptions;
  readonly folder: string;
  /** Shows a message to the user immediately. */
  readonly note: (line: string) => void;
  /** Called when a node exits unexpectedly. */
  readonly onLost: () => void;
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
  readonly #o: TestBedOptions;
  readonly #log: TestLog;
  readonly #began = process.hrtime.bigint();
  #clients = 0;
  #lastMessage = performance.now();
  #longestPause = 0;

  constructor(options: TestBedOptions) {
    this.#o = options;
    const { test, log, folder } = options;
    this.#log = new TestLog(join(folder, 'jepsen.log'), log.json === true);
    this.journal = new Journal(folder);
    this.network = new Network({
      seed: test.seed,
      latency: test.latency,
      journal: this.journal,
      nowUs: () => Math.floor(this.nowNs() / 1000),
      watch: {
        send: (message) => {
          if (!isOfClient(message)) this.#heard();
          if (log.sends === true)
            this.#say('maelstrom net', 'maelstrom.net', `:send ${shown(message, 1000)}`);
        },
        recv: (message) => {
          if (log.receives === true)
            this.#say('maelstrom net', 'maelstrom.net', `:recv ${shown(message, 1000)}`);
        },
      },
    });
    for (const [name, answer] of seededServices(test.seed))
      this.network.join(name, (message) => this.network.send(answer(message)));
    this.nodes = new Nodes({
      names: test.nodes,
      bin: test.bin,
      args: test.args,
      logFolder: join(folder, 'node-logs'),
      network: this.network,
      nextName: () => this.nextName(),
      onLog: (node, line) => {
        if (log.stderr === true) this.#say(`${node} stderr`, 'maelstrom.process', line);
      },
      onBroken: (why) => {
        this.broken.push(why);
        this.#warn(why);
      },
      onExit: (exit) => this.#lost(exit),
    });
  }

  /**
   * Returns whether the servers have been silent for `ms`, and for longer than any earlier gap, which allows for
   * periodic gossip.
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
    const whole = { index: this.history.length, time: this.nowNs(), ...event };
    this.history.push(whole);
    if (whole.process !== 'nemesis') this.counts[whole.type]++;
    const who =
      whole.process === 'nemesis'
        ? 'jepsen nemesis'
        : `jepsen worker ${whole.process % this.#o.test.concurrency}`;
    this.#log.add(who, 'jepsen.util', operationText(whole));
    return whole;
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

  #lost(exit: NodeExit): void {
    this.crashed.push(exit);
    this.#warn(lastWords(exit));
    this.#o.onLost();
  }

  #warn(line: string): void {
    this.#log.add('main', 'maelstrom.process', line, 'WARN');
    this.#o.note(line);
  }

  #heard(): void {
    const now = performance.now();
    this.#longestPause = Math.max(this.#longestPause, now - this.#lastMessage);
    this.#lastMessage = now;
  }

  /** Writes a line to the log and shows it to the user. */
  #say(thread: string, speaker: string, line: string): void {
    this.#log.add(thread, speaker, line);
    this.#o.note(`[${thread}] ${line}`);
  }
}

/** Writes `jepsen.log` in Jepsen's format, with a timestamp, thread and logger on each line. */
class TestLog {
  readonly #file: GrowingFile;
  readonly #isJson: boolean;

  /** Writes JSON Lines instead of text if `isJson` is set. */
  constructor(path: string, isJson: boolean) {
    this.#file = new GrowingFile(path);
    this.#isJson = isJson;
  }

  add(thread: string, logger: string, message: string, level: 'INFO' | 'WARN' = 'INFO'): void {
    const at = new Date().toISOString();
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
