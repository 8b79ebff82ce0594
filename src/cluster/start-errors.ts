import { join } from 'node:path';
import type { NodeName } from '../base/operation.ts';
import { UserError } from '../base/user-error.ts';
import { explainUnsupportedCall } from './disk/unsupported-calls.ts';
import { findExitError, formatStatus } from './exits/classify-exit.ts';
import type { Exit } from './exits/assess-exit.ts';
import { lastLines } from './local/node-process.ts';

const LOG_LINES = 200;

/** A node has not become ready in time. */
export class NotReadyError extends UserError {
  readonly #log: readonly string[];

  constructor(node: NodeName, timeoutMs: number, cause: Error, logDir: string) {
    super(
      `${node} was not ready within ${Math.round(timeoutMs / 1000)} s.`,
      `${cause.message}\nIf it is only slow to start, raise --time-scale, which multiplies this limit.`,
    );
    this.#log = lastLines(join(logDir, `${node}.log`), LOG_LINES);
  }

  /** The end of the node's log before hermes stopped it. It may contain secrets, so it is not an enumerable property. */
  get log(): readonly string[] {
    return this.#log;
  }
}

/** A node has exited before the cluster was up. */
export class EarlyExitError extends UserError {
  readonly exit: Exit;

  constructor(exit: Exit) {
    const error = findExitError(exit);
    const isDisplaced = error !== undefined && !exit.log.includes(error);
    const log = [...(isDisplaced ? [error, '…'] : []), ...exit.log].join('\n  ');
    const foreground = exit.code === 0 && 'Its command must stay in the foreground.';
    const mount = exit.unsupportedCall && explainUnsupportedCall(exit.unsupportedCall);
    super(
      `${exit.node} exited before it was ready (${formatStatus(exit)})${log === '' ? '.' : ':'}`,
      [log, foreground, mount].filter(Boolean).join('\n') || 'It printed nothing.',
    );
    this.exit = exit;
  }
}
