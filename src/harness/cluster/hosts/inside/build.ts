/** Entry on a host: which build of another system's program is there. Prints one line of JSON. */
import { UserError } from '../../../../base/user-error.ts';
import type { Target } from '../../../target.ts';
import { type Build, chosenBuild } from '../../../target/find-program.ts';

/** The program to look for. */
export interface AskedBuild extends Pick<Target, 'name' | 'needs'> {
  /** A path there, in place of the installed one. */
  readonly bin?: string;
}

/** The answer. `trouble`: what is wrong, and what the user can do about it. */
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
