/** Reads the `docker` client's configuration file, and keeps its proxy settings out of containers and logs. */
import { readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { fromKeys } from '../../base/from-keys.ts';
import { rememberLikelySecrets, rememberSecrets } from '../../base/secrets.ts';

interface ClientConfig {
  readonly currentContext?: unknown;
  /** The proxy settings of each engine, such as `httpProxy` and `noProxy`. */
  readonly proxies?: Readonly<Record<string, Readonly<Record<string, string>> | null>>;
}

const PROXY_VARIABLES = ['HTTP_PROXY', 'HTTPS_PROXY', 'FTP_PROXY', 'ALL_PROXY', 'NO_PROXY'];

/**
 * The client and Compose put the configured proxy into each of these variables that a new container does not set. Nodes
 * would then reach each other through the proxy, and a committed image would contain its password.
 */
export const EMPTY_PROXY_ENV: Readonly<Record<string, string>> = fromKeys(
  PROXY_VARIABLES.flatMap((name) => [name, name.toLowerCase()]),
  () => '',
);

/** Returns an empty configuration if the file is missing or invalid. */
export function readClientConfig(): ClientConfig {
  const directory = process.env['DOCKER_CONFIG'] || join(homedir(), '.docker');
  try {
    return JSON.parse(readFileSync(join(directory, 'config.json'), 'utf8')) ?? {};
  } catch {
    return {};
  }
}

/** Registers the proxies' URLs and passwords for masking, because builds and Compose services receive them. */
export function rememberProxySecrets(): void {
  for (const settings of Object.values(readClientConfig().proxies ?? {}))
    for (const [name, url] of Object.entries(settings ?? {})) {
      if (name === 'noProxy' || typeof url !== 'string') continue;
      rememberSecrets({ SECRET: url });
      // The scheme of a proxy is optional.
      rememberLikelySecrets({ PROXY: url.includes('://') ? url : `http://${url}` });
    }
}
