/** The entry point that identifies the build of an external system on a host. It prints one JSON line. */
import { UserError } from '../../../base/user-error.ts';
import type { Target } from '../../target.ts';
import type { Build } from '../../runtime.ts';
import { resolveBuild } from '../../target/find-program.ts';

/** The result of locating a system's program. `problem` holds an error message and an optional hint. */
export interface BuildResponse {
  readonly build?: Build | undefined;
  readonly problem?: readonly [string, string | undefined];
}

/** The argument has the target's `name` and `needs`, and a path on the host that overrides the installed program. */
const { bin, ...target } = JSON.parse(process.argv[2] as string) as Target & { bin?: string };
const print = (response: BuildResponse): boolean =>
  process.stdout.write(`hermes-build ${JSON.stringify(response)}\n`);

resolveBuild(target, bin).then(
  (build) => print({ build }),
  (error: unknown) => {
    if (!(error instanceof UserError)) throw error;
    print({ problem: [error.message, error.hint] });
  },
);
