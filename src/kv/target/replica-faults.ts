/** Injects faults inside a replica through its fault points (`HERMES FAULT …`, see `kv/server/fault-points.ts`). */
import type { Fault } from '../../harness/nemesis/fault.ts';
import { shapeOf } from '../../harness/nemesis/kinds.ts';
import type { ClockEffect, DiskEffect } from '../../harness/nemesis/program-effects.ts';
import type { NodeInfo, ProgramFaults } from '../../harness/target.ts';
import { ask } from './replica-admin.ts';

/** The measurements that a fault point returned, by name. */
type Said = Readonly<Record<string, number | undefined>>;

export const FAULTS: ProgramFaults = {
  apply: async (node, fault, signal) => countersOf(await say(node, wordsOf(fault), signal)),
  undo: async (node, fault, signal) =>
    countersOf(await say(node, ['CLEAR', fault.kind.toUpperCase()], signal)),
};

async function say(node: NodeInfo, words: readonly string[], signal: AbortSignal): Promise<Said> {
  return (await ask(node, ['HERMES', 'FAULT', ...words], signal)) as Said;
}

/** Returns the command for a fault. Throws if replicas do not support its kind or shape. */
function wordsOf({ kind, shape, params }: Fault): string[] {
  const effect = shapeOf({ kind, shape })?.inside?.(params);
  if (effect === undefined) throw new Error(`Replicas do not support the fault ${kind}:${shape}`);
  return 'clock' in effect ? clockWords(effect) : diskWords(effect);
}

function clockWords(effect: ClockEffect): string[] {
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

function diskWords(effect: DiskEffect): string[] {
  switch (effect.disk) {
    case 'full':
      return ['DISK', 'FULL', ...now(effect.atOnce)];
    case 'eio':
      return ['DISK', 'EIO', effect.onSync ? 'SYNC' : 'WRITE', ...now(effect.atOnce)];
    case 'slow':
      return ['DISK', 'SLOW', String(effect.delayMs)];
    case 'lose-unsynced':
      return ['DISK', 'LOSE'];
    case 'torn':
      return ['DISK', 'TORN'];
  }
}

function now(atOnce: boolean): string[] {
  return atOnce ? ['NOW'] : [];
}

function countersOf(said: Said): Record<string, number> {
  const { movedUs = 0, strayedUs = 0, skewMs = 0, strayedMs = 0 } = said;
  const counted = {
    clockMovedUs: Math.max(Math.abs(movedUs), Math.abs(strayedUs)),
    wallMovedMs: Math.max(Math.abs(skewMs), Math.abs(strayedMs)),
    writesFailed: said['writesFailed'] ?? 0,
    syncsFailed: said['syncsFailed'] ?? 0,
    syncsDelayed: said['syncsDelayed'] ?? 0,
    delayedMs: said['delayedMs'] ?? 0,
  };
  return Object.fromEntries(Object.entries(counted).filter(([, count]) => count > 0));
}
