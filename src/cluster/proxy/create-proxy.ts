import { importFile } from '../../base/modules/import-file.ts';
import { UserError } from '../../base/user-error.ts';
import type { Target } from '../target.ts';
import { FRAME_FORMAT } from '../wire/frames.ts';
import type { DriverConfig } from '../driver.ts';
import { LinkProxy } from './link-proxy.ts';

/** Creates the link proxy for a cluster's frame format, unless its links are direct. */
export async function createProxy({ links, frames }: DriverConfig): Promise<LinkProxy | undefined> {
  if (links === 'direct') return undefined;
  if (frames === null) return new LinkProxy(undefined);
  if (frames === 'replica') return new LinkProxy(FRAME_FORMAT);
  const loaded = (await importFile(frames.module)) as { default?: Target };
  if (loaded.default?.frames === undefined)
    throw new UserError(`${frames.module} no longer defines frames.`);
  return new LinkProxy(loaded.default.frames);
}
