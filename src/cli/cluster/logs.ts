/** Implements `hermes cluster logs`. */
import { open } from 'node:fs/promises';
import type { NodeName } from '../../base/operation.ts';
import { redactLog } from '../../base/secrets.ts';
import { parseNodeNames } from '../../cluster/supervisor/faults.ts';
import { withSupervisor } from '../../cluster/supervisor/with-supervisor.ts';

const TAIL_BYTES = 1024 * 1024;
const POLL_INTERVAL_MS = 100;

export interface NodeLog {
  readonly node: NodeName;
  readonly file: string;
  readonly lines: readonly string[];
  /** The size of the file when it was read. */
  readonly bytes: number;
}

/** Returns the last lines of one node's log, or of every node's. Throws a `UserError` for an unknown node. */
export async function tailLogs(
  cluster: string,
  node: NodeName | undefined,
  count: number,
): Promise<NodeLog[]> {
  const { nodes, logDir } = await withSupervisor(cluster, async (_, description) => description);
  const names = nodes.map(({ name }) => name);
  const selectedNodes = node === undefined ? names : parseNodeNames([node], names);
  return Promise.all(
    selectedNodes.map(async (name) => {
      const file = `${logDir}/${name}.log`;
      const { text, bytes } = await readFrom(file, -TAIL_BYTES);
      const lines = text.split('\n').filter((line) => line !== '');
      // A server may have logged a token before the target stored it in the cluster's state.
      const last = count === 0 ? [] : lines.slice(-count).map(redactLog);
      return { node: name, file, lines: last, bytes };
    }),
  );
}

/** Calls `onLine` for each appended line until a log file is deleted. */
export async function followLogs(
  logs: readonly NodeLog[],
  onLine: (node: NodeName, line: string) => void,
): Promise<void> {
  const positions = new Map(logs.map(({ node, bytes }) => [node, { bytes, rest: '' }]));
  for (;;) {
    for (const { node, file } of logs) {
      const position = positions.get(node);
      if (position === undefined) continue;
      const { text, bytes } = await readFrom(file, position.bytes);
      if (bytes < 0) return;
      const lines = (position.rest + text).split('\n');
      positions.set(node, { bytes, rest: lines.pop() ?? '' });
      for (const line of lines) onLine(node, line);
    }
    await new Promise((resolve) => setTimeout(resolve, POLL_INTERVAL_MS));
  }
}

/**
 * Reads a file from `offset`, which counts from the end if negative. `bytes` is the file's size, or -1 if it does not
 * exist.
 */
async function readFrom(file: string, offset: number): Promise<{ text: string; bytes: number }> {
  const handle = await open(file, 'r').catch(() => undefined);
  if (handle === undefined) return { text: '', bytes: -1 };
  try {
    const { size } = await handle.stat();
    const from = offset < 0 ? Math.max(0, size + offset) : Math.min(offset, size);
    const buffer = Buffer.alloc(size - from);
    await handle.read(buffer, 0, buffer.length, from);
    return { text: buffer.toString('utf8'), bytes: size };
  } finally {
    await handle.close();
  }
}
