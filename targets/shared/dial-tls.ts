/** Connects to a node with or without TLS, and recognizes the TLS errors that retrying cannot fix. */
import { once } from 'node:events';
import { isIP, type Socket } from 'node:net';
import { checkServerIdentity, connect } from 'node:tls';
import {
  advertisedAddress,
  dial,
  type Endpoint,
  LoginError,
  type TlsSettings,
} from '../../src/cluster/target-api.ts';

export type Address = ReturnType<typeof advertisedAddress>;

/** OpenSSL's names for the alerts with which a server rejects the client's certificate, or the lack of one. */
const CERTIFICATE_ALERT =
  /alert (?:(?:bad|unsupported) certificate|certificate \w+|unknown ca|handshake failure)/;
const NOT_TLS = /wrong version number|packet length too long/;

/** Works like `dial`, and then performs the TLS handshake if `tls` is given. If it rejects, no request was sent. */
export async function dialTls(
  node: Endpoint,
  tls: TlsSettings | undefined,
  signal: AbortSignal,
  to: Address = advertisedAddress(node),
): Promise<Socket> {
  const plain = await dial(node, signal, to);
  if (tls === undefined) return plain;
  const { host } = to;
  let socket;
  try {
    socket = connect({
      ...tls,
      socket: plain,
      host,
      ...(isIP(host) === 0 && { servername: host }),
      // Nodes often name each other by IP address, while their shared certificate lists only host names.
      checkServerIdentity: (_, certificate) =>
        isIP(host) !== 0 && !checkServerIdentity(advertisedAddress(node).host, certificate)
          ? undefined
          : checkServerIdentity(host, certificate),
    });
    await once(socket, 'secureConnect', { signal });
    return socket;
  } catch (error) {
    socket?.destroy();
    plain.destroy();
    const { message } = error as Error;
    if (socket === undefined)
      throw new LoginError(`--cert and --tls-key cannot be used: ${message}.`);
    if (signal.aborted) throw new Error('the TLS handshake timed out');
    if (NOT_TLS.test(message))
      throw new LoginError(
        `${host}:${to.port} does not use TLS.`,
        'Check the scheme and the port.',
      );
    if (!socket.authorizationError) throw error;
    throw new LoginError(
      `the certificate of ${host}:${to.port} was rejected: ${message.split(';')[0]?.trim()}.`,
      'Give the certificate of its authority with --ca, and use a host name that the certificate lists.',
    );
  }
}

/**
 * Rethrows an error, as a `LoginError` if the server rejected the client's certificate. In TLS 1.3 the client learns
 * that only after the handshake, in place of the first response.
 */
export function rethrowCertificateAlert(error: Error): never {
  const [alert] = CERTIFICATE_ALERT.exec(error.message) ?? [];
  if (alert === undefined) throw error;
  throw new LoginError(
    `the server rejected the TLS connection: ${alert}.`,
    'Give a client certificate that the server trusts with --cert and --tls-key.',
  );
}
