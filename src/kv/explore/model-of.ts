/** Finds the model of a protocol at some size. */
import type { Bounds } from '../protocols/model/bounds.ts';
import type { Model } from '../protocols/model/model.ts';
import { plainModel } from '../protocols/model/plain-model.ts';
import type { Protocol } from '../protocols/protocol.ts';

/** The own model of the protocol, or else the plain one. Throws a `UserError` for bounds that it cannot use. */
export function modelOf(protocol: Protocol, bounds: Bounds): Model {
  return protocol.models?.of(bounds) ?? plainModel(protocol, bounds);
}
