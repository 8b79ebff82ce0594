/** Reads the report of an etcd robustness test as a history of independent registers. */
import { basename, dirname, relative } from 'node:path';
import { plural } from '../../../base/format.ts';
import { UserError } from '../../../base/user-error.ts';
import type { BlockConsumer } from '../../block-feeder.ts';
import { parseJson } from '../../exact-numbers.ts';
import type { Operation } from '../rows/order-by-time.ts';
import { inTimeOrder } from '../rows/reorder.ts';
import { HistoryParser, type ReadHistory } from '../../history-parser.ts';
import { limitingGaps } from '../../limits.ts';
import { eachText } from '../../text-blocks.ts';
import { type RegisterOperation, toRegisterOperations } from './etcd-registers.ts';
import { type EtcdRequest, UnsupportedRequest, parseRequest } from './etcd-requests.ts';

/** Reads the `operations.json` files of the report in `directory`. Throws a `UserError`. */
export async function readEtcdReport(
  directory: string,
  files: readonly string[],
): Promise<ReadHistory> {
  const requests: EtcdRequest[] = [];
  for (const file of files) await readRequests(file, relative(dirname(directory), file), requests);
  // The register model starts with no keys, so the report must show that etcd was empty: either a response has the
  // first revision, or the report has enough updates to account for every later one.
  const updates = requests.filter(({ steps }) =>
    steps.some(({ type }) => /put|delete|revoke/.test(type)),
  );
  const revisions = requests.map(({ revision }) => revision);
  if (!revisions.includes(1) && revisions.some((revision) => revision > updates.length + 1))
    throw new UserError(
      `${basename(directory)}: the requests do not account for all revisions, so the report is incomplete or etcd was not empty when the test started.`,
      'Specify the whole report directory, with all its client-N directories.',
    );
  const parser = new HistoryParser({ name: basename(directory) });
  parser.record({ hermes: 1, model: 'cas-register' }, '', 1);
  for (const { record } of inTimeOrder(toRegisterOperations(requests).map(toOperation), {}))
    parser.record(record, '', 1);
  parser.note(
    `etcd robustness report with ${plural(requests.length, 'request')}: each key is checked as a linearizable register; the check does not cover revision numbers, atomicity across keys, reads at past revisions, failed conditions, whether revoking a lease deletes its keys, compaction or watches`,
  );
  return parser.finish('');
}

/**
 * Parses one client's `operations.json` and appends its requests to `requests`. Each record starts with a brace at the
 * beginning of a line, whether or not the JSON is indented.
 */
async function readRequests(path: string, name: string, requests: EtcdRequest[]): Promise<void> {
  let line = 1;
  const take: BlockConsumer = (bytes, last) => {
    const end = last ? bytes.length : bytes.lastIndexOf('\n{') + 1;
    for (const text of bytes.toString('utf8', 0, end).split(/^(?=\{)/m)) {
      try {
        if (text.trim() !== '') requests.push(parseRequest(parseJson(text)));
      } catch (error) {
        if (!(error instanceof UnsupportedRequest || error instanceof SyntaxError)) throw error;
        throw new UserError(
          `${name}, line ${line}: ${error.message}.`,
          "Expected the operations that etcd's robustness tests record.",
        );
      }
      line += text.split('\n').length - 1;
    }
    return end;
  };
  await eachText(path, limitingGaps(take, { name, countEvents: () => requests.length }));
}

function toOperation({ client, start, end, result, ...fields }: RegisterOperation): Operation {
  const value = fields.f === 'read' ? null : fields.value;
  return {
    begins: { whole: start, rest: 0 },
    ends: Number.isNaN(end) ? undefined : { whole: end, rest: 0 },
    invoke: { process: client, type: 'invoke', ...fields, value, time: start },
    end: {
      process: client,
      type: 'ok',
      ...fields,
      ...(result !== undefined && { result }),
      time: end,
    },
    run: null,
    text: '',
    line: 1,
  };
}
