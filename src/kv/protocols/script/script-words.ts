/** What a protocol brings to scripts: how its nodes and events are printed, and commands of its own. */
import type { ProtocolEvent } from '../machine.ts';
import type { ScriptWorld } from './script-world.ts';

/** @typeParam S state of a node */
export interface ScriptWords<S> {
  /**
   * What a node is like, a line for each thing that may change on its own: its keys, its role, its log. A
   * transcript shows a line when it changes: `n1 k: V 0 => I 2.0`.
   */
  lines(s: S): ReadonlyMap<string, string>;
  /** What a line is before it was ever there; absent: the line is shown as new. */
  readonly unseen?: string;
  /** The command `state`: all of a node in one line, or what it holds of one key. Absent: its `lines`. */
  state?(s: S, key: string | undefined): string;
  /** An event of the machine behind the node's name: `aborts 2.0`; undefined: a transcript leaves it out. */
  event?(event: ProtocolEvent): string | undefined;
  /** True: drawings of scripts show the event too, as a note. */
  noted?(event: ProtocolEvent): boolean;
  /** Timers that are armed in silence: heartbeats. */
  readonly quietTimers: readonly string[];
  /** Kinds of messages that the command `run` does not print: heartbeats again. */
  readonly quietMessages: readonly string[];
  /** Which timers go off in the command `run`; absent: all. */
  runs?(timer: string): boolean;
  /** Commands of its own, by their first word. They throw a `TypeError` on what they do not understand. */
  readonly words?: Readonly<Record<string, ScriptWord>>;
}

/** Carries out a command; `args` are the words behind its name. */
export type ScriptWord = (world: ScriptWorld, args: readonly string[]) => void;
