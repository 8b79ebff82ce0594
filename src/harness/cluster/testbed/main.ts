/**
 * Entry of a testbed in a process of its own, inside namespaces: acts on the orders that come as calls
 * on stdin and answers on stdout. Ends, and everything in its namespaces with it, when stdin ends.
 */
import { answerBy, Rpc } from '../control/rpc.ts';
import type { TestbedConfig, TestbedEvent } from './testbed.ts';
import type { LocalTestbed } from './local-testbed.ts';
import { makeTestbed } from './make-testbed.ts';

let testbed: LocalTestbed | undefined;

/** A call has the name and the arguments of a function of the testbed. Only `prepare`, which makes it, differs. */
const rpc = new Rpc(process.stdin, process.stdout, async (op, args) => {
  if (op === 'prepare') return prepare(args as TestbedConfig);
  if (op === 'stop' && testbed === undefined) return [];
  if (testbed === undefined) throw new Error('the testbed has not been prepared');
  return answerBy(testbed)(op, args);
});

async function prepare(config: TestbedConfig): ReturnType<LocalTestbed['prepare']> {
  testbed = await makeTestbed(config);
  testbed.onExit = (exit) => tell({ exit });
  testbed.onRestart = (restarted) => tell({ restarted });
  return testbed.prepare();
}

function tell(event: TestbedEvent): void {
  rpc.emit(event);
}

void rpc.closed.then(() => process.exit(0));
