/**
 * Instances and the values that they decide. Each key has its own instances, which each node numbers from 1, so a set
 * of dependencies is a vector with one number per node.
 */
import { nodeName } from '../../../../base/node-name.ts';
import type { Command } from '../../../../base/operation.ts';

export interface InstanceId {
  /** The position of the proposer among the members, which differs from its id if the ids have gaps. */
  readonly owner: number;
  readonly number: number;
}

/** A set of instances of one key: for each node, all of its instances up to the given number. */
export type Vector = readonly number[];

/** The attributes that determine how a command is executed. `X` is the application's extra attribute. */
export interface Attributes<X = unknown> {
  readonly deps: Vector;
  /** The sequence number, which orders the updates of a strongly connected component. */
  readonly seq: number;
  readonly extra: X;
}

export interface Proposal<X = unknown> extends Attributes<X> {
  readonly command: Command;
}

/** The value of an instance, where null is a no-op. */
export type Decision<X = unknown> = Proposal<X> | null;

/** The part of an instance that a node persists. */
export interface AcceptorState<X = unknown> {
  readonly id: InstanceId;
  phase: 'none' | 'preaccepted' | 'accepted' | 'committed';
  /** The highest ballot that the node has joined. The owner starts in ballot 0. */
  ballot: number;
  /** The ballot in which `value` was accepted. */
  acceptedBallot: number;
  /** The owner's proposal, if this node has pre-accepted or validated it. It is freed when the command commits. */
  initial: Proposal<X> | null;
  /** Whether this node pre-accepted `initial` unchanged, which is a vote for the fast path. */
  agreed: boolean;
  /** The accepted or committed value. It is meaningless in the earlier phases. */
  value: Decision<X>;
}

export function isRead({ f }: Command): boolean {
  return f === 'get';
}

/** Reports whether two commands on the same key must execute in the same order everywhere. */
export function conflicts(a: Command, b: Command): boolean {
  return !isRead(a) || !isRead(b);
}

export function isSameId(a: InstanceId, b: InstanceId): boolean {
  return a.owner === b.owner && a.number === b.number;
}

export function contains(vector: Vector, { owner, number }: InstanceId): boolean {
  return number <= vector[owner]!;
}

export function isSubset(a: Vector, b: Vector): boolean {
  return a.every((number, owner) => number <= b[owner]!);
}

export function union(a: Vector, b: Vector): Vector {
  return a.map((number, owner) => Math.max(number, b[owner]!));
}

/** Returns the smallest vector that contains both `vector` and the instance. */
export function including(vector: Vector, id: InstanceId): Vector {
  return contains(vector, id) ? vector : vector.with(id.owner, id.number);
}

/** Formats an instance id, for example `n1.3`. */
export function formatId({ owner, number }: InstanceId): string {
  return `${nodeName(owner)}.${number}`;
}

/** Formats a vector as the highest instance of each node, for example `{n1.3,n2.1}`. */
export function formatVector(vector: Vector): string {
  const ids = vector.flatMap((number, owner) => (number > 0 ? [formatId({ owner, number })] : []));
  return `{${ids.join(',')}}`;
}
