/**
 * Encodes the link control messages between two replicas. HELLO identifies the sender, AUTH proves knowledge of the
 * cluster's secret, and PING and PONG show that the link is alive.
 *
 * The connecting side speaks first: HELLO →, ← HELLO, AUTH →, ← AUTH. The proof is an HMAC over `proofInput`. The
 * caller computes it, because this module does no cryptography. Each side then sends an INTRO.
 */
import { Reader, Writer } from '../../base/bytes.ts';
import type { NodeRef } from '../../base/operation.ts';
import { beginFrame, endFrame, LINK_KIND } from './frames.ts';

export interface Hello {
  /** The cluster identity. Links between different clusters are rejected. */
  readonly cluster: string;
  readonly from: NodeRef;
  /** Fresh random bytes that prevent a proof from being replayed on another link. */
  readonly nonce: Uint8Array;
  /** The protocol settings that all nodes must share. The field is left out of the frame if it is undefined. */
  readonly settings?: string | undefined;
}

/** The sizes of a nonce and of a proof (SHA-256). */
export const NONCE_BYTES = 16;
export const PROOF_BYTES = 32;

/** The build fb6e737 rejects a peer whose nonce does not begin with this. */
export const INTRO_MARK: Uint8Array = Uint8Array.from('intro1', (char) => char.charCodeAt(0));

/** The version of the link protocol. Peers with a different version are rejected. */
const LINK_VERSION = 1;
const MAX_CLUSTER_CHARS = 128;

export type Side = 'dialler' | 'acceptor';

export function helloFrame(hello: Hello): Uint8Array {
  return frame(LINK_KIND.hello, (w) => writeHello(w, hello));
}

export function authFrame(proof: Uint8Array): Uint8Array {
  return frame(LINK_KIND.auth, (w) => w.bytes(proof));
}

/** Encodes an INTRO frame, whose whole payload is the text. */
export function introFrame(text: string): Uint8Array {
  return frame(LINK_KIND.intro, (w) => w.raw(new TextEncoder().encode(text)));
}

/** Encodes a PING frame. `sent` is the sender's time in microseconds, which the PONG echoes. */
export function pingFrame(sent: number): Uint8Array {
  return frame(LINK_KIND.ping, (w) => w.uint(sent));
}

export function pongFrame(sent: number): Uint8Array {
  return frame(LINK_KIND.pong, (w) => w.uint(sent));
}

/** Parses a HELLO. Returns undefined if it is malformed or has another version. */
export function readHello(bytes: Uint8Array, start: number, end: number): Hello | undefined {
  const r = new Reader(bytes, start, end);
  const version = r.u8();
  const cluster = r.utf8();
  const from = { id: r.u8(), inc: r.uint() };
  const nonce = r.copiedBytes();
  const settings = r.at < r.end ? r.utf8() : undefined;
  const isValid =
    r.done() &&
    version === LINK_VERSION &&
    nonce.length === NONCE_BYTES &&
    settings !== '' &&
    cluster.length <= MAX_CLUSTER_CHARS;
  return isValid ? { cluster, from, nonce, settings } : undefined;
}

export function readAuth(bytes: Uint8Array, start: number, end: number): Uint8Array | undefined {
  const r = new Reader(bytes, start, end);
  const proof = r.copiedBytes();
  return r.done() && proof.length === PROOF_BYTES ? proof : undefined;
}

/** Parses the timestamp of a PING or PONG, in microseconds. */
export function readPing(bytes: Uint8Array, start: number, end: number): number | undefined {
  const r = new Reader(bytes, start, end);
  const sent = r.uint();
  return r.done() ? sent : undefined;
}

/**
 * Returns the input of one side's proof. It covers both HELLOs and the side, so that a proof cannot be reflected back
 * to its sender.
 */
export function proofInput(side: Side, dialler: Hello, acceptor: Hello): Uint8Array {
  const w = new Writer(256);
  w.utf8(`hermes link ${side}`);
  writeHello(w, dialler);
  writeHello(w, acceptor);
  return w.view();
}

function writeHello(w: Writer, hello: Hello): void {
  w.u8(LINK_VERSION);
  w.utf8(hello.cluster);
  w.u8(hello.from.id);
  w.uint(hello.from.inc);
  w.bytes(hello.nonce);
  if (hello.settings !== undefined) w.utf8(hello.settings);
}

function frame(kind: number, write: (w: Writer) => void): Uint8Array {
  const w = new Writer(128);
  const start = beginFrame(w);
  write(w);
  endFrame(w, start, kind);
  return w.view();
}
