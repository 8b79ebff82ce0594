/**
 * One node: a program that reads messages from stdin and writes messages to stdout, one a line. Its stderr goes
 * to a log; the last lines of both are kept for whoever has to say what went wrong.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, openSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';

/** Lines of stdout and stderr that are kept. */
const KEPT = 32;
/** A line longer than this is no message. */
const LINE_MAX = 64 << 20;

/** Groups of nodes that run: none of them outlives this process. */
const running = new Set<number>();
process.on('exit', () => {
  for (const pid of running) signalGroup(pid, 'SIGKILL');
});

function signalGroup(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(-pid, signal);
  } catch {
    // It has gone already.
  }
}

export interface NodeOptions {
  readonly bin: string;
  readonly args: readonly string[];
  readonly logFile: string;
  /** Default: that of this process. */
  readonly env?: NodeJS.ProcessEnv;
  readonly onLine: (line: string) => void;
  readonly onError: (line: string) => void;
  /** It ended although nobody stopped it. */
  readonly onExit: (how: string) => void;
}

export class NodeProcess {
  readonly #child: ChildProcess;
  readonly #log: number;
  /** Whoever ended it. */
  readonly ended: Promise<void>;
  #stopping = false;
  /** What came last on each. */
  readonly said: string[] = [];
  readonly logged: string[] = [];
  /** What stands behind the last line break: a program that does not flush leaves it here. */
  unfinished = '';
  /** `with exit status 1`, once it has ended by itself. */
  how = '';

  constructor({ bin, args, logFile, env, onLine, onError, onExit }: NodeOptions) {
    this.#log = openSync(logFile, 'a');
    // A group of its own, so that children of a shell script end with it.
    this.#child = spawn(bin, args, { cwd: tmpdir(), env, detached: true, stdio: 'pipe' });
    const { pid, stdin, stdout, stderr } = this.#child;
    if (pid !== undefined) running.add(pid);
    // What goes wrong with a pipe shows when the program ends.
    stdin?.on('error', () => {});
    const lines = splitter((line) => {
      keep(this.said, line);
      onLine(line);
    });
    stdout?.setEncoding('utf8').on('data', (text: string) => (this.unfinished = lines(text)));
    const logLines = splitter((line) => {
      keep(this.logged, line);
      onError(line);
    });
    stderr?.setEncoding('utf8').on('data', (text: string) => {
      writeSync(this.#log, text);
      logLines(text);
    });
    this.ended = new Promise((resolve) => {
      this.#child.once('error', (error) => {
        if (!this.#stopping) onExit(error.message);
        resolve();
      });
      this.#child.once('close', (code, signal) => {
        closeSync(this.#log);
        // What it started may run on.
        if (pid !== undefined) signalGroup(pid, 'SIGKILL');
        running.delete(pid as number);
        if (!this.#stopping)
          onExit(signal === null ? `with exit status ${code}` : `by signal ${signal}`);
        resolve();
      });
    });
  }

  write(line: string): void {
    this.#child.stdin?.write(`${line}\n`);
  }

  signal(name: NodeJS.Signals): void {
    const { pid } = this.#child;
    if (pid !== undefined) signalGroup(pid, name);
  }

  /** Ends it with all that it started. */
  async stop(): Promise<void> {
    this.#stopping = true;
    this.signal('SIGKILL');
    await this.ended;
  }
}

function keep(lines: string[], line: string): void {
  lines.push(line);
  if (lines.length > KEPT) lines.shift();
}

/** Calls `take` for each whole line; answers with what is left. */
function splitter(take: (line: string) => void): (text: string) => string {
  let rest = '';
  return (text) => {
    const known = rest.length;
    rest += text;
    let from = 0;
    for (let end = rest.indexOf('\n', known); end >= 0; end = rest.indexOf('\n', from)) {
      const line = rest.slice(from, end);
      from = end + 1;
      if (line.trim() !== '') take(line);
    }
    rest = rest.slice(from);
    if (rest.length > LINE_MAX) rest = rest.slice(-KEPT);
    return rest;
  };
}
