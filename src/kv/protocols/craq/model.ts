/** Builds the explorer's model of the chain. The environment supplies views, restarts and removals. */
import { boundedModel } from '../model/bounded-model.ts';
import type { Bounds } from '../model/bounds.ts';
import { clientRequests } from '../model/clients.ts';
import type { Model } from '../model/model.ts';
import { forgetProgress, viewsEnvironment } from '../model/views.ts';
import type { Protocol } from '../protocol.ts';
import type { CraqMessage } from './messages.ts';
import type { CraqState } from './state.ts';

export function craqModel(protocol: Protocol, bounds: Bounds): Model {
  const requests = clientRequests(bounds);
  return {
    ...boundedModel(protocol, bounds, requests),
    environment: viewsEnvironment<CraqState>(bounds, requests, {
      inspect: ({ core }) => ({
        self: core.self,
        epoch: (core.chain ?? core.recovery)?.view.epoch ?? 0,
        copied: core.transfer?.done === true,
        log: core.log,
      }),
      atOnce: false,
      promoteEarly: false,
    }),
    abstraction: {
      normalize: ({ core }: CraqState) => forgetProgress(core),
      // A message is valid in one epoch only, and epochs never decrease.
      isObsolete: (m: CraqMessage, { core }: CraqState) => m.epoch < (core.chain?.view.epoch ?? 0),
    },
  };
}
