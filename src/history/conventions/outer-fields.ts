/** Classifies the fields outside the operations: those of an object around them, or of a line before them. */
import type { Value } from '../../base/operation.ts';
import { roleOf } from './field-roles.ts';

/** A name and a value, in which maps are lists of pairs. */
export type OuterField = readonly [name: string, value: Value];

/** The name of an initial value that the text mentions where it may mean something else. It has no known role. */
export const MENTIONED_INITIAL = 'mentioned-initial';

const STATE =
  '(?:register|counter|key)?(?:value|val|state|contents|count|balance|data|store|db|key)?s?';
const INITIAL = new RegExp(`^(?:init|initial|initially|starting|start(?=..))${STATE}$`);
const FINAL = new RegExp(`^(?:final|last(?=..)|end(?=..))${STATE}$`);
/** Matches the words with which the names of a test's settings and statistics end. */
const SETTING =
  /(?:name|title|count|total|clients|nodes|servers|replicas|threads|workers|processes|sessions|keys|ops|operations|concurrency|rate|ratio|limit|timeout|interval|seconds|secs|model|workload|checker|system|database|db|target|type|kind|format|schema|unit|mode|consistency|isolation|author|source|subject|commit|generated|generator|created|stats|statistics|summary|metrics|nemesis|faults|valid|verdict|linearizable|passed|expected|info|end|from|to|trial)$|^(?:num|max|min)/;

/** Returns the role that a name such as `config.initial` suggests, or undefined if it is not known. */
export function outerRoleOf(path: string): 'initial' | 'final' | 'metadata' | undefined {
  const last = path.replace(/^.*\./, '');
  const [name = '', whole = ''] = [last, path].map((x) =>
    x.toLowerCase().replaceAll(/[^a-z]/g, ''),
  );
  if (INITIAL.test(name) || INITIAL.test(whole)) return 'initial';
  if (FINAL.test(name) || FINAL.test(whole)) return 'final';
  const isKnown = /metadata|version|success|error|expiry/.test(roleOf(last) ?? '');
  return isKnown || SETTING.test(name) || /^(?:n[-_]|status$)/.test(last) ? 'metadata' : undefined;
}
