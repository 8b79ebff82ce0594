/**
 * Link control: the messages between two replicas beside those of the protocol. HELLO names the sender, AUTH proves
 * that both know the cluster's secret, PING and PONG show that the link is alive.
 *
 * The dialling side speaks first: HELLO →, ← HELLO, AUTH →, ← AUTH. The proof is an HMAC over `proofInput`, computed by
 * the host, since this room does no cryptography.
 */
import { Reader, Writer } from '../../base/bytes.ts';
import type { NodeRef } from '../../base/operation.ts';
import { beginFrame, endFrame, LINK_KIND } from './frames.ts';

export interface Hello {
  /** Only links within one cluster are made. */
  readonly cluster: string;
  readonly from: NodeRef;
  /** Fresh random bytes, so that no proof is valid for a second link. */
  readonly nonce: Uint8Array;
}

/** Bytes of a nonce and of a proof (SHA-256). */
export const NONCE_BYTES = 16;
export const PROOF_BYTES = 32;

/** Version of link and frames; links between different ones are refused. */
const LINK_VERSION = 1;
const MAX_CLUSTER_CHARS = 128;

export type Side = 'dialler' | 'acceptor';

export function helloFrame(hello: Hello): Uint8Array {
  return frame(LINK_KIND.hello, (w) => writeHello(w, hello));
}

export function authFrame(proof: Uint8Array): Uint8Array {
  return frame(LINK_KIND.auth, (w) => w.bytes(proof));
}

/** `sent`: the sender's clock in µs, which the PONG carries back. */
export function pingFrame(sent: number): Uint8Array {
  return frame(LINK_KIND.ping, (w) => w.uint(sent));
}

export function pongFrame(sent: number): Uint8Array {
  return frame(LINK_KIND.pong, (w) => w.uint(sent));
}

/** Undefined: not a HELLO of this version. */
export function readHello(bytes: Uint8Array, start: number, end: number): Hello | undefined {
  const r = new Reader(bytes, start, end);
  const version = r.u8();
  const cluster = r.utf8();
  const from = { id: r.u8(), inc: r.uint() };
  const nonce = r.kept();
  const sound =
    r.done() &&
    version === LINK_VERSION &&
    nonce.length === NONCE_BYTES &&
    cluster.length <= MAX_CLUSTER_CHARS;
  return sound ? { cluster, from, nonce } : undefined;
}

export function readAuth(bytes: Uint8Array, start: number, end: number): Uint8Array | undefined {
  const r = new Reader(bytes, start, end);
  const proof = r.kept();
  return r.done() && proof.length === PROOF_BYTES ? proof : undefined;
}

/** The time that a PING or PONG carries, in µs. */
export function readPing(bytes: Uint8Array, start: number, end: number): number | undefined {
  const r = new Reader(bytes, start, end);
  const sent = r.uint();
  return r.done() ? sent : undefined;
}

/**
 * The input for the proof of one side: both HELLOs with their nonces, and which side it is, so that a proof cannot be
 * sent back to the side that made it.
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
}

function frame(kind: number, write: (w: Writer) => void): Uint8Array {
  const w = new Writer(128);
  const start = beginFrame(w);
  write(w);
  endFrame(w, start, kind);
  return w.view();
}
