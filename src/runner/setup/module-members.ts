/** Lists the members of the modules that users write, for validation while a run is planned. */
import type { Members } from '../../base/modules/members.ts';
import { didYouMean } from '../../base/nearest.ts';
import { UserError } from '../../base/user-error.ts';
import type { Workload } from '../clients/workload.ts';
import type { Target } from '../../cluster/target.ts';

export const WORKLOAD_MEMBERS: Members<Workload> = {
  name: 'string',
  needs: 'strings',
  checks: 'list',
  mix: 'numbers',
  init: 'function',
  next: 'function',
  about: 'string?',
  model: 'value?',
  initial: 'value?',
  elementBytes: 'number?',
  numbered: 'boolean?',
  opaqueValues: 'boolean?',
  transactions: 'boolean?',
  header: 'object?',
  defaults: 'numbers?',
  race: 'function?',
  update: 'function?',
  isUpdate: 'function?',
  needsContention: 'boolean?',
  adapter: 'function?',
  final: 'function?',
  hasMore: 'function?',
};

export const TARGET_MEMBERS: Members<Target> = {
  name: 'string',
  operations: 'strings',
  ready: 'function',
  connect: 'function',
  needs: 'list?',
  usualNodes: 'number?',
  usualWorkload: 'string?',
  maxValueBytes: 'number?',
  freeBytes: 'function?',
  defaults: 'numbers?',
  warnings: 'function?',
  modes: 'list?',
  inMode: 'function?',
  forOperations: 'function?',
  program: 'function?',
  passwordVariable: 'string?',
  afterStart: 'function?',
  setup: 'function?',
  teardown: 'function?',
  storeWide: 'strings?',
  isolatesRuns: 'boolean?',
  panicPatterns: 'list?',
  mayExit: 'list?',
  status: 'function?',
  leader: 'function?',
  isLeaderless: 'function?',
  fixedLeader: 'boolean?',
  failoverCaveat: 'object?',
  leaderOnly: 'boolean?',
  dynamicQuorum: 'boolean?',
  independentKeys: 'boolean?',
  detectDynamicQuorum: 'function?',
  detectFailoverMs: 'function?',
  ports: 'strings?',
  failoverMs: 'number?',
  restartMs: 'number?',
  settled: 'function?',
  listObjects: 'function?',
  peek: 'function?',
  sql: 'object?',
  members: 'object?',
  faults: 'object?',
  dataFiles: 'strings?',
  detectsCorruption: 'boolean?',
  survivesDiskLoss: 'boolean?',
  monotonicJumps: 'boolean?',
  frames: 'object?',
  unable: 'object?',
  restartHazard: 'string?',
  survives: 'object?',
  knobs: 'function?',
  maintenance: 'object?',
};

export function requireName(
  what: string,
  name: string,
  known: readonly string[],
  source: string,
): void {
  if (known.includes(name)) return;
  throw new UserError(
    `${source}: unknown ${what} "${name}".`,
    `${didYouMean(name, known)}Choose ${known.join(', ')}.`,
  );
}
