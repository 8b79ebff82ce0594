/** Creates the target that a URL in `--address` selects, with its credentials and certificates. */
import { readFile } from 'node:fs/promises';
import { extname, resolve } from 'node:path';
import { errorReason } from '../../base/file-error.ts';
import { fromKeys } from '../../base/from-keys.ts';
import { given } from '../../base/given.ts';
import { MASK, redactAddresses, rememberSecrets } from '../../base/secrets.ts';
import { UserError } from '../../base/user-error.ts';
import type { Target } from '../target.ts';
import { type AddressUrl, parseAddressList } from './address.ts';
import { type UrlFlags, withSpec } from './target-spec.ts';

/** The certificates of a TLS connection, in PEM. Without `ca`, the system's authorities are trusted. */
export interface TlsSettings {
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
}

/** What a client needs to know about a URL besides its hosts, which arrive as `NodeInfo`. */
export interface UrlSettings {
  readonly user: string | undefined;
  readonly password: string | undefined;
  /** The decoded path without its leading slash, which is usually the name of a database. */
  readonly path: string;
  /** The query parameters, except for `password`. */
  readonly parameters: Readonly<Record<string, string>>;
  /** The TLS settings, if the scheme or one of `--ca`, `--cert` and `--tls-key` asks for TLS. */
  readonly tls: TlsSettings | undefined;
  /** The path of the file that describes an HTTP store, or the name of a built-in template. */
  readonly template: string | undefined;
}

/** The default export of a module in `targets/url`. It throws a `UserError` for settings that it cannot use. */
export type UrlClient = (settings: UrlSettings) => Target | Promise<Target>;

/** The variable that supplies the password for any scheme. */
const PASSWORD_VARIABLE = 'HERMES_PASSWORD';

/** Returns whether `--client` names an HTTP template, built in or in a file, rather than a program. */
export function isTemplate(client: string | undefined): boolean {
  return client !== undefined && /^(?:consul|nomad|vault)$|\.(?:json|ya?ml)$/i.test(client);
}

/** Loads the client that the URL's scheme names. Throws a `UserError` for settings that cannot work. */
export async function loadUrlTarget(flags: UrlFlags): Promise<Target> {
  const url = parseAddressList(flags.address).url as AddressUrl;
  const { scheme, path, parameters } = url;
  const template = isTemplate(flags.client) || isName(flags.client) ? flags.client : undefined;
  if (flags.client !== undefined && (template === undefined || scheme.client !== 'http'))
    throw new UserError(
      `--client ${flags.client} cannot be used with this URL, which selects the ${scheme.client} client.`,
      'A JSON or YAML template goes with an http:// or https:// URL, and a program goes with host:port.',
    );
  const settings = {
    ...resolveCredentials(url),
    path,
    parameters,
    template,
    tls: await readCertificates(flags, scheme.tls === true),
  };
  const file = `../../../targets/url/${scheme.client}${extname(import.meta.url)}`;
  const module = (await import(new URL(file, import.meta.url).href)) as { default: UrlClient };
  const target = await module.default(settings);
  return withSpec(target, { kind: 'url', name: target.name, flags: toStoredFlags(flags) });
}

/** Returns the flags in the form that is stored: without the password, and usable from any directory. */
export function toStoredFlags(flags: UrlFlags): UrlFlags {
  const paths = fromKeys(
    ['client', 'ca', 'cert', 'key'] as const,
    (flag) => flags[flag] && resolve(flags[flag]),
  );
  const client = isName(flags.client) ? flags.client : paths.client;
  return { address: redactAddresses(flags.address), ...given({ ...paths, client }) };
}

/** With an HTTP URL, any plain name is taken for a built-in template, so that a misspelled one gets a suggestion. */
function isName(client: string | undefined): boolean {
  return client !== undefined && /^[\w-]+$/.test(client);
}

/** The URL takes precedence over the environment. A stored URL has a mask where its password was. */
function resolveCredentials(url: AddressUrl): Pick<UrlSettings, 'user' | 'password'> {
  const { userVariable = '', passwordVariable = PASSWORD_VARIABLE } = url.scheme;
  // etcdctl also accepts `user:password` in its variable.
  const [, user, joined] = /^([^:]+)(?::(.*))?$/s.exec(process.env[userVariable] ?? '') ?? [];
  const fromEnvironment =
    process.env[PASSWORD_VARIABLE] || process.env[passwordVariable] || joined || undefined;
  if (url.password === MASK && fromEnvironment === undefined)
    throw new UserError(
      `the URL contains ${MASK} in place of a password, which hermes does not store.`,
      `Set ${passwordVariable} to the password.`,
    );
  const password = url.password === MASK ? fromEnvironment : (url.password ?? fromEnvironment);
  rememberSecrets({ [PASSWORD_VARIABLE]: password });
  return { user: url.user ?? user, password };
}

export async function readCertificates(
  flags: UrlFlags,
  isTls: boolean,
): Promise<TlsSettings | undefined> {
  if ((flags.cert === undefined) !== (flags.key === undefined))
    throw new UserError(
      '--cert and --tls-key must be given together.',
      'If one file holds both the certificate and the key, give it to both flags.',
    );
  const [ca, cert, key] = await Promise.all([
    readPem('ca', flags.ca),
    readPem('cert', flags.cert),
    readPem('tls-key', flags.key),
  ]);
  return isTls || ca !== undefined || cert !== undefined ? given({ ca, cert, key }) : undefined;
}

async function readPem(flag: string, path: string | undefined): Promise<string | undefined> {
  if (path === undefined) return undefined;
  const text = await readFile(path, 'utf8').catch((error: unknown) => {
    throw new UserError(`--${flag} ${path} cannot be read: ${errorReason(error)}.`);
  });
  const label = flag === 'tls-key' ? 'PRIVATE KEY' : 'CERTIFICATE';
  if (text.includes(`${label}-----`)) return text;
  throw new UserError(
    `--${flag} ${path} contains no ${label.toLowerCase()} in PEM format.`,
    'Convert it with openssl if it is in DER or PKCS #12 format.',
  );
}
