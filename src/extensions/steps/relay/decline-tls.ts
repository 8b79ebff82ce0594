/** Declines the optional TLS of PostgreSQL and MySQL, whose clients use it by default if the server offers it. */
import type { Duplex } from 'node:stream';

export type Protocol = 'postgres' | 'mysql';
/** How a login without TLS ended. An `unrelated` failure, such as a missing database, would also occur with TLS. */
export type Login = 'accepted' | 'rejected' | 'abandoned' | 'unrelated';

const SSL_REQUEST = Buffer.from([0, 0, 0, 8, 4, 210, 22, 47]);
const MYSQL_VERSION = 10;
const CLIENT_SSL = 1 << 11;
/** The terminator of the server's version, the connection id, the first part of the nonce and a filler. */
const BYTES_BEFORE_CAPABILITIES = 14;
/** These mean too many connections, no access to the database, and an unknown database. */
const UNRELATED_MYSQL_ERRORS = [1040, 1044, 1049];
/** With this payload, caching_sha2_password asks for the password itself, which many clients send only over TLS. */
const FULL_AUTHENTICATION = Buffer.from([1, 4]);
/** Both protocols begin at once, so a connection that is silent for this long has another one. */
const SILENCE_MS = 1000;

/** Inspects the first bytes of a connection, and then calls `proceed`. `onLogin` is called only if TLS was declined. */
export function declineTls(
  client: Duplex,
  server: Duplex,
  proceed: () => void,
  onLogin: (login: Login) => void,
): void {
  const finish = (source?: Duplex, chunk?: Buffer): void => {
    clearTimeout(timer);
    for (const remove of removers) remove();
    source?.pause().unshift(chunk);
    proceed();
    source?.resume();
  };
  const takeRequest = (chunk: Buffer): void => {
    if (!chunk.equals(SSL_REQUEST)) return finish(client, chunk);
    client.write('N');
    watchLogin('postgres', client, server, onLogin);
    finish();
  };
  const takeGreeting = (chunk: Buffer): void => {
    // A client that has already left was only probing the port.
    const greeting = client.readableEnded ? undefined : withoutTlsOffer(chunk);
    if (greeting !== undefined) watchLogin('mysql', client, server, onLogin);
    finish(server, greeting ?? chunk);
  };
  const timer = setTimeout(() => client.destroyed || finish(), SILENCE_MS).unref();
  const removers = [listen(client, server, takeRequest), listen(server, client, takeGreeting)];
}

/** Returns MySQL's greeting without the capability for TLS, or undefined if the bytes are no greeting that has it. */
export function withoutTlsOffer(chunk: Buffer): Buffer | undefined {
  if (chunk[4] !== MYSQL_VERSION || chunk.readUInt32LE(0) !== chunk.length - 4) return undefined;
  const versionEnd = chunk.indexOf(0, 5);
  const at = versionEnd + BYTES_BEFORE_CAPABILITIES;
  if (versionEnd < 0 || !hasTlsCapability(chunk, at)) return undefined;
  const greeting = Buffer.from(chunk);
  greeting.writeUInt16LE(chunk.readUInt16LE(at) & ~CLIENT_SSL, at);
  return greeting;
}

/** Returns the result of a login from all that the server has sent, or undefined if it is still in progress. */
export function classifyLogin(protocol: Protocol, bytes: Buffer): Login | undefined {
  return protocol === 'postgres' ? classifyPostgresLogin(bytes) : classifyMysqlLogin(bytes);
}

function classifyPostgresLogin(bytes: Buffer): Login | undefined {
  for (let at = 0; at + 9 <= bytes.length;) {
    const end = at + 1 + bytes.readUInt32BE(at + 1);
    if (end > bytes.length) break;
    const message = bytes.toString('latin1', at, end);
    if (message.startsWith('R') && bytes.readUInt32BE(at + 5) === 0) return 'accepted';
    // PostgreSQL reports an invalid authorization (class 28), and PgBouncer a protocol violation (class 08).
    if (message.startsWith('E'))
      return message.split('\0').some((field) => /^C[02]8/.test(field)) ? 'rejected' : 'unrelated';
    at = end;
  }
  return undefined;
}

function classifyMysqlLogin(bytes: Buffer): Login | undefined {
  for (let at = 0; at + 7 <= bytes.length; at += 4 + bytes.readUIntLE(at, 3)) {
    if (bytes[at + 4] === 0) return 'accepted';
    if (bytes[at + 4] === 255)
      return UNRELATED_MYSQL_ERRORS.includes(bytes.readUInt16LE(at + 5)) ? 'unrelated' : 'rejected';
  }
  return undefined;
}

function hasTlsCapability(packet: Buffer, at: number): boolean {
  return at + 2 <= packet.length && (packet.readUInt16LE(at) & CLIENT_SSL) !== 0;
}

/** Passes on the end of a socket while waiting for its data. Returns the function that removes the listeners. */
function listen(source: Duplex, sink: Duplex, onData: (chunk: Buffer) => void): () => void {
  const end = (): void => void sink.end();
  const close = (): void => void sink.destroy();
  source.on('data', onData).on('end', end).on('close', close);
  return () => source.off('data', onData).off('end', end).off('close', close);
}

function watchLogin(
  protocol: Protocol,
  client: Duplex,
  server: Duplex,
  onLogin: (login: Login) => void,
): void {
  let received = Buffer.alloc(0);
  let hasBegun = false;
  const conclude = (login: Login | undefined): void => {
    if (login === undefined) return;
    server.off('data', takeReply);
    client.off('data', takeRequest).off('end', takeEnd).off('close', takeEnd);
    onLogin(login);
  };
  const takeReply = (chunk: Buffer): void => {
    received = Buffer.concat([received, chunk]);
    conclude(classifyLogin(protocol, received));
  };
  const takeRequest = (chunk: Buffer): void => {
    // A client that gives up may send PostgreSQL's Terminate message instead of a startup message.
    hasBegun = protocol === 'postgres' && chunk[0] === 0;
    if (protocol === 'mysql' && hasTlsCapability(chunk, 4)) conclude('abandoned');
  };
  const takeEnd = (): void => {
    // MySQL loses its cache of passwords when it restarts, so a login that has worked without TLS may stop working.
    if (protocol === 'mysql' && received.subarray(-2).equals(FULL_AUTHENTICATION))
      return conclude('rejected');
    // pg_isready and requests for a cancellation never complete a login.
    conclude(hasBegun || !server.readable ? 'unrelated' : 'abandoned');
  };
  server.on('data', takeReply);
  client.once('data', takeRequest).on('end', takeEnd).on('close', takeEnd);
}
