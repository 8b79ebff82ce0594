/**
 * An error that the user can fix, such as a bad flag, an unreadable file, a busy port or missing privileges. It is
 * reported with exit code 254 as one sentence on the problem and one on the fix, never with a stack trace.
 */
export class UserError extends Error {
  readonly hint: string | undefined;
  constructor(message: string, hint?: string) {
    super(message);
    this.name = 'UserError';
    this.hint = hint;
  }
}
