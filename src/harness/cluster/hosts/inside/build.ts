/** The entry point that identifies the build of an external system on a host. It prints one JSON line. */
import { UserError } from '../../../../base/user-error.ts';
import type { Target } from '../../../target.ts';
import { type Build, chosenBuild } from '../../../target/find-program.ts';

/** The program to look for. */
export interface AskedBuild extends Pick<Target, 'name' | 'needs'> {
  /** A path on the host that overrides the installed program. */
  readonly bin?: string;
}

/** The response. `trouble` holds an error message and an optional hint. */
export type SaidBuild =
  | { readonly build?: Build }
  | { readonly trouble: readonly [string, string?] };

async function look(): Promise<SaidBuild> {
  const { bin, ...target } = JSON.parse(process.argv[2] as string) as AskedBuild;
  try {
    const build = await chosenBuild(target as Target, bin);
    return build === undefined ? {} : { build };
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    const { message, hint } = error;
    return { trouble: hint === undefined ? [message] : [message, hint] };
  }
}

void look().then((said) => process.stdout.write(`hermes-build ${JSON.stringify(said)}\n`));
