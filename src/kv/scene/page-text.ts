/** Reads the browser playground, which the build generates from `src/web/playground`. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { UserError } from '../../base/user-error.ts';
import { pathToFileURL } from 'node:url';
import { formatScene, type Scene } from './scene.ts';
import { packageRoot } from '../../runner/setup/build-info.ts';
import { packScene } from './scene-link.ts';

/** Returns the self-contained HTML of the playground. Throws a `UserError` if it has not been built. */
export async function pageText(): Promise<string> {
  const file = await pageFile();
  try {
    return await readFile(file, 'utf8');
  } catch {
    throw new UserError(
      `The playground has not been built: ${file} is missing.`,
      'Run npm run build.',
    );
  }
}

/** Returns a `file:` URL that plays a scene in the local playground. */
export async function pageLink(scene: Scene): Promise<string> {
  const { href } = pathToFileURL(await pageFile());
  return `${href}#${await packScene(formatScene(scene))}`;
}

async function pageFile(): Promise<string> {
  return join(await packageRoot(), 'dist', 'page.html');
}
