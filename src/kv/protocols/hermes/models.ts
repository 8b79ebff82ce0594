/** The explorer's models of Hermes: its data path and the published TLA+ specifications. */
import type { Model, Models } from '../model/model.ts';
import { hermesModel } from './model.ts';
import { parseTlaBounds, tlaModel } from './tla/tla-model.ts';

export const HERMES_MODELS: Models = {
  of: (bounds) => hermesModel(bounds) as Model,
  named(name, bugs) {
    const bounds = parseTlaBounds(name);
    if (bounds === undefined) return undefined;
    const suffix = bounds.rmws ? ', with read-modify-writes' : '';
    return {
      model: tlaModel({ ...bounds, bugs }) as Model,
      about: `${name}: the published TLA+ specification${suffix}`,
    };
  },
};
