/**
 * Runs a node that reads messages from stdin and writes messages to stdout, one per line. Its stderr goes to a log. The
 * last lines of both streams are kept for error reports.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { tmpdir } from 'node:os';
import { redactLog } from '../../../base/secrets.ts';
import { LogWriter } from '../../../history/log-writer.ts';

/** The number of recent stdout and stderr lines to keep. */
const TAIL_LINES = 32;
/** The maximum length of an output line. A longer line is discarded. */
const MAX_LINE_LENGTH = 64 << 20;

/** The process groups of running nodes, which are killed when this process exits. */
const running = new Set<number>();
process.on('exit', () => {
  for (const pid of running) signalGroup(pid, 'SIGKILL');
});

function signalGroup(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(-pid, signal);
  } catch {
    // The group has already exited.
  }
}

export interface NodeOptions {
  readonly bin: string;
  readonly args: readonly string[];
  readonly logFile: string;
  /** The node's environment. The default is that of this process. */
  readonly env?: NodeJS.ProcessEnv;
  readonly onLine: (line: string) => void;
  readonly onError: (line: string) => void;
  /** Called if the node exits unexpectedly. */
  readonly onExit: (status: string) => void;
}

export class NodeProcess {
  readonly #child: ChildProcess;
  /** Resolves when the node has exited, for any reason. */
  readonly ended: Promise<void>;
  #stopping = false;
  /** The most recent lines of stdout and of stderr. */
  readonly stdoutTail: string[] = [];
  readonly stderrTail: string[] = [];
  /** The output after the last newline, which reveals a program that does not finish its lines. */
  unfinished = '';
  /** A phrase such as `with exit status 1`, once the node has exited unexpectedly. */
  how = '';

  constructor({ bin, args, logFile, env, onLine, onError, onExit }: NodeOptions) {
    const log = new LogWriter(logFile);
    // The node gets its own process group, so that the children of a shell script are killed with it.
    this.#child = spawn(bin, args, { cwd: tmpdir(), env, detached: true, stdio: 'pipe' });
    const { pid, stdin, stdout, stderr } = this.#child;
    if (pid !== undefined) running.add(pid);
    // Pipe errors surface when the process exits.
    stdin?.on('error', () => {});
    const lines = createLineSplitter((line) => {
      pushBounded(this.stdoutTail, line);
      onLine(line);
    });
    stdout?.setEncoding('utf8').on('data', (text: string) => (this.unfinished = lines(text)));
    const logLines = createLineSplitter((line) => {
      pushBounded(this.stderrTail, redactLog(line));
      onError(line);
    });
    stderr?.setEncoding('utf8').on('data', (text: string) => {
      log.write(text);
      logLines(text);
    });
    this.ended = new Promise((resolve) => {
      this.#child.once('error', (error) => {
        if (!this.#stopping) onExit(error.message);
        resolve();
      });
      this.#child.once('close', (code, signal) => {
        log.flush();
        // The message of a crash may lack a final newline.
        logLines('\n');
        // The node's child processes may still be running.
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

  /** Kills the node and its children. */
  async stop(): Promise<void> {
    this.#stopping = true;
    this.signal('SIGKILL');
    await this.ended;
  }
}

function pushBounded(lines: string[], line: string): void {
  lines.push(line);
  if (lines.length > TAIL_LINES) lines.shift();
}

/** Returns a function that consumes text, calls `onLine` for each complete line and returns the remainder. */
function createLineSplitter(onLine: (line: string) => void): (text: string) => string {
  let rest = '';
  return (text) => {
    const scannedLength = rest.length;
    rest += text;
    let from = 0;
    for (let end = rest.indexOf('\n', scannedLength); end >= 0; end = rest.indexOf('\n', from)) {
      const line = rest.slice(from, end);
      from = end + 1;
      if (line.trim() !== '') onLine(line);
    }
    rest = rest.slice(from);
    if (rest.length > MAX_LINE_LENGTH) rest = rest.slice(-TAIL_LINES);
    return rest;
  };
}
