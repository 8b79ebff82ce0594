/** Opens pages in the user's browser. */
import { resolve } from 'node:path';
import open from 'open';

/** Opens a page, by its file or address, in the user's browser. Returns why it could not; undefined: it did. */
export async function openPage(file: string): Promise<string | undefined> {
  if (!hasScreen(process.platform, process.env)) return 'there is no screen here';
  try {
    await open(/^https?:/.test(file) ? file : resolve(file));
    return undefined;
  } catch (error) {
    return `no browser can be started (${(error as Error).message})`;
  }
}

/** On Linux `xdg-open` starts, and fails only later if there is no screen. */
function hasScreen(platform: string, env: NodeJS.ProcessEnv): boolean {
  if (platform !== 'linux') return true;
  return ['DISPLAY', 'WAYLAND_DISPLAY', 'WSL_DISTRO_NAME', 'BROWSER'].some((name) => env[name]);
}
