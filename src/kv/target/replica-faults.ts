/** Injects faults inside a replica through its fault points (`HERMES FAULT …`, see `kv/server/fault-points.ts`). */
import type { Injection } from '../../nemesis/fault.ts';
import { getShapeSpec } from '../../nemesis/kinds.ts';
import type { ClockEffect, DiskEffect } from '../../nemesis/program-effects.ts';
import type { NodeInfo } from '../../cluster/target/node-info.ts';
import type { ProgramFaults } from '../../cluster/target.ts';
import { queryJson } from './replica-admin.ts';

/** The measurements that a fault point returned, by name. */
type Measurements = Readonly<Record<string, number | undefined>>;

/** Identifies each injection by its object, because the runs on one cluster reuse the ids of faults. */
const TOKENS = new WeakMap<Injection, string>();

export const FAULTS: ProgramFaults = {
  apply: async (node, fault, signal) =>
    toCounters(await sendFault(node, fault, faultArgs(fault), signal)),
  undo: async (node, fault, signal) =>
    toCounters(await sendFault(node, fault, ['CLEAR', fault.kind.toUpperCase()], signal)),
};

async function sendFault(
  node: NodeInfo,
  fault: Injection,
  words: readonly string[],
  signal: AbortSignal,
): Promise<Measurements> {
  const token = TOKENS.get(fault) ?? crypto.randomUUID();
  TOKENS.set(fault, token);
  const command = ['HERMES', 'FAULT', 'ID', token, ...words];
  return (await queryJson(node, command, signal)) as Measurements;
}

/** Returns the command for a fault. Throws if replicas do not support its kind or shape. */
function faultArgs({ kind, shape, params }: Injection): string[] {
  const effect = getShapeSpec({ kind, shape })?.inside?.(params);
  if (effect === undefined) throw new Error(`Replicas do not support the fault ${kind}:${shape}`);
  return 'clock' in effect ? clockArgs(effect) : diskArgs(effect);
}

function clockArgs(effect: ClockEffect): string[] {
  switch (effect.clock) {
    case 'skew':
      return ['CLOCK', 'SKEW', String(effect.offsetMs)];
    case 'jump':
      return ['CLOCK', 'OFFSET', String(effect.offsetMs)];
    case 'drift':
      return ['CLOCK', 'RATE', String(effect.ratePpm)];
    case 'strobe':
      return ['CLOCK', 'STROBE', String(effect.offsetMs), String(effect.periodMs)];
  }
}

function diskArgs(effect: DiskEffect): string[] {
  switch (effect.disk) {
    case 'full':
      return ['DISK', 'FULL', ...nowFlag(effect.atOnce)];
    case 'eio':
      return ['DISK', 'EIO', effect.onSync ? 'SYNC' : 'WRITE', ...nowFlag(effect.atOnce)];
    case 'slow':
      return ['DISK', 'SLOW', String(effect.delayMs)];
    case 'lose-unsynced':
      return ['DISK', 'LOSE', ...(effect.delayMs === undefined ? [] : [String(effect.delayMs)])];
    case 'torn':
      return ['DISK', 'TORN'];
  }
}

function nowFlag(atOnce: boolean): string[] {
  return atOnce ? ['NOW'] : [];
}

function toCounters(measurements: Measurements): Record<string, number> {
  const { movedUs = 0, strayedUs = 0, skewMs = 0, strayedMs = 0 } = measurements;
  const counters = {
    clockMovedUs: Math.max(Math.abs(movedUs), Math.abs(strayedUs)),
    wallMovedMs: Math.max(Math.abs(skewMs), Math.abs(strayedMs)),
    writesFailed: measurements['writesFailed'] ?? 0,
    syncsFailed: measurements['syncsFailed'] ?? 0,
    syncsDelayed: measurements['syncsDelayed'] ?? 0,
    delayedMs: measurements['delayedMs'] ?? 0,
  };
  return Object.fromEntries(Object.entries(counters).filter(([, count]) => count > 0));
}
