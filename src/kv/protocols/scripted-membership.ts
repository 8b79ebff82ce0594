/**
 * A scripted membership service for tests and exploration. Admin commands install a view, set the lease or hold back updates at one node,
 * without validation or agreement.
 */
import { type Membership, type View, firstView } from './membership.ts';
import { DONE } from './results.ts';

/** A command from the script. `untilUs` is an absolute local time. */
export type ScriptedCommand =
  | { readonly f: 'view'; readonly view: View }
  | { readonly f: 'lease'; readonly untilUs: number }
  | { readonly f: 'hold' };

export const scriptedMembership: Membership<undefined, never, never, ScriptedCommand> = {
  init(config, boot, _nowUs, _out, port) {
    if (boot.incarnation !== 1) return undefined;
    port.view(firstView(config.members));
    port.lease(Infinity);
    return undefined;
  },
  step(_s, input, _nowUs, out, port) {
    if (input.kind !== 'admin') return;
    if (input.command.f === 'view') port.view(input.command.view);
    else if (input.command.f === 'lease') port.lease(input.command.untilUs);
    else port.sweeps?.hold();
    out.reply(input.id, DONE, 0);
  },
  behind() {},
  caughtUp() {},
  listRecords: () => [],
  standing: () => ({ left: false }),
  save() {},
  load: () => undefined,
};
