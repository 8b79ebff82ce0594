/** An error response to an administrative command. Retrying the command will not help. */
export class ReplicaError extends Error {
  /** The message without its error code. */
  readonly reason: string;

  constructor(code: string, reason: string) {
    super(`${code} ${reason}`);
    this.reason = reason;
  }
}
