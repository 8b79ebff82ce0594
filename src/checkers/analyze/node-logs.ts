/** The logs that the nodes of a run left beside its history. */
import { readFile, readdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { NodeLog } from '../properties/log-patterns.ts';
import type { Verdict } from '../verdict.ts';
import { runFolder } from '../../history/store.ts';
import { logVerdicts, patternsOf } from './log-patterns.ts';

/** The verdict on the nodes' logs beside a history; none where no patterns are given. */
export async function judgeNodeLogs(
  history: string,
  texts: readonly string[] | undefined,
): Promise<Verdict[]> {
  const patterns = patternsOf(texts);
  return patterns.length === 0 ? [] : logVerdicts(await readNodeLogs(history), patterns);
}

/** One for each `nodes/*.log` beside the history; none outside a run's folder. */
async function readNodeLogs(history: string): Promise<NodeLog[]> {
  const { nodes } = runFolder(dirname(history));
  const names = await readdir(nodes).catch(() => []);
  return Promise.all(
    names
      .filter((name) => name.endsWith('.log'))
      .toSorted()
      .map(async (name) => {
        const text = await readFile(join(nodes, name), 'utf8');
        const lines = text.split('\n').filter((line) => line !== '');
        return { node: name.slice(0, -'.log'.length), lines };
      }),
  );
}
