/** hermes in a browser: the page that the build makes of `src/web/playground`. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { UserError } from '../../base/user-error.ts';
import { pathToFileURL } from 'node:url';
import { formatScene, type Scene } from './scene.ts';
import { packageRoot } from '../../harness/runner/build-info.ts';
import { packScene } from './scene-link.ts';

/** The text of the HTML file, which holds all that it needs. Throws a `UserError` where it was not built. */
export async function pageText(): Promise<string> {
  const file = await pageFile();
  try {
    return await readFile(file, 'utf8');
  } catch {
    throw new UserError(`the page is not built: there is no ${file}.`, 'Run npm run build.');
  }
}

/** An address that plays the scene, in the page as it lies on this machine. */
export async function pageLink(scene: Scene): Promise<string> {
  const { href } = pathToFileURL(await pageFile());
  return `${href}#${await packScene(formatScene(scene))}`;
}

async function pageFile(): Promise<string> {
  return join(await packageRoot(), 'dist', 'page.html');
}
