/** Builds a missing image in one process at a time. */
import type { Engine } from '../engine.ts';
import { hasImage } from './base-image.ts';
import { withImageLock } from './image-lock.ts';
import { runInterruptibly } from './interruptible.ts';

/** Calls `build` unless the engine has the image. A signal stops the commands of the engine that `build` receives. */
export async function buildOnce(
  engine: Engine,
  tag: string,
  onStep: (text: string) => void,
  build: (builder: Engine) => Promise<void>,
): Promise<void> {
  if (await hasImage(engine, tag)) return;
  await runInterruptibly(engine, (builder, signal) => {
    const buildIfMissing = async (): Promise<void> => {
      // Another process may have built the image while this one waited for the lock.
      if (!(await hasImage(builder, tag))) await build(builder);
    };
    return withImageLock(engine.address.url, onStep, buildIfMissing, signal);
  });
}
