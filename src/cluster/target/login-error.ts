import { redact } from '../../base/secrets.ts';
import { UserError } from '../../base/user-error.ts';

/** A rejected login or certificate. Retrying cannot help, so throwing it from `Target.ready` ends the run. */
export class LoginError extends UserError {
  constructor(message: string, hint?: string) {
    super(redact(message), hint);
  }
}
