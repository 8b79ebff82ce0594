/** The credentials and TLS settings that the database drivers log in with, and the errors that reject them. */
import { checkServerIdentity } from 'node:tls';
import {
  advertisedAddress,
  type Endpoint,
  LoginError,
  type TlsSettings,
} from '../../src/cluster/target-api.ts';

export interface Tls extends TlsSettings {
  /** The check of the server's certificate: none, its authority, or also its host name. */
  readonly verify: 'none' | 'ca' | 'full';
  /** Whether to connect without TLS to a server that does not support it. */
  readonly optional?: boolean;
}

interface TlsOptions extends TlsSettings {
  readonly rejectUnauthorized: boolean;
  readonly checkServerIdentity: typeof checkServerIdentity;
}

export interface Login {
  readonly user?: string | undefined;
  readonly password?: string | undefined;
  readonly database?: string | undefined;
  readonly tls?: Tls | undefined;
}

/** Errors are recognized by their message, because the drivers replace or wrap the codes of Node's TLS errors. */
const REJECTED_CERTIFICATE = /certificate|alert unknown ca/i;
const NO_TLS = /server does not support (?:SSL|secure connection)/i;

export const CREDENTIALS_HINT = 'Check the user in the URL, and the password there or in';

export function tlsOptions(
  node: Endpoint,
  { verify, optional: _, ...certificates }: Tls,
): TlsOptions {
  return {
    ...certificates,
    rejectUnauthorized: verify !== 'none',
    checkServerIdentity: (_host, certificate) =>
      verify === 'full'
        ? checkServerIdentity(advertisedAddress(node).host, certificate)
        : undefined,
  };
}

/** Calls `open` with the TLS settings, and again without them if they are optional and the server lacks TLS. */
export function withOptionalTls<T>(
  tls: Tls | undefined,
  open: (tls: Tls | undefined) => Promise<T>,
): Promise<T> {
  return open(tls).catch((error: Error) => {
    if (tls?.optional === true && NO_TLS.test(error.message)) return open(undefined);
    throw error;
  });
}

/** Converts an error to a `LoginError` if the caller has a fix for it or it concerns TLS. Others are unchanged. */
export function asLoginError(node: Endpoint, error: Error, fix: string | undefined): Error {
  const hint = fix ?? fixForTls(error.message);
  if (hint === undefined) return error;
  const { host, port } = advertisedAddress(node);
  const reason = error.message.trim().replace(/\.$/, '');
  return new LoginError(`cannot use ${host}:${port}: ${reason}.`, hint);
}

function fixForTls(message: string): string | undefined {
  if (NO_TLS.test(message)) return 'Enable TLS on the server, or connect without it.';
  if (!REJECTED_CERTIFICATE.test(message)) return undefined;
  return /alert/.test(message)
    ? 'Give a client certificate that the server accepts with --cert and --tls-key.'
    : "Give the authority that signed the server's certificate with --ca, and use a host name that the certificate lists.";
}
