/** Generates the reference pages for node authors: one for the protocol and one for the workloads. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ERROR_KINDS } from '../../cluster/wire/node-protocol/errors.ts';
import { checkOutput } from '../../history/check-output.ts';
import { WORKLOADS } from '../workloads/workloads.ts';
import { type Exchange, SERVICE_REFERENCE } from './service-exchanges.ts';
import { WORKLOAD_REFERENCE } from './workload-exchanges.ts';

/** The marker in the first line of each generated page. Only files that contain it are overwritten. */
const MARK = '<!-- written by hermes maelstrom doc -->';

/**
 * Writes the pages and returns their paths. Throws a `UserError` instead of overwriting a file that hermes did not
 * generate.
 */
export function writePages(dir: string): string[] {
  const pages = { 'protocol.md': protocolPage(), 'workloads.md': workloadsPage() };
  const files = Object.entries(pages).map(([name, text]) => ({ file: join(dir, name), text }));
  mkdirSync(dir, { recursive: true });
  for (const { file } of files) checkOutput(file, 'reference');
  for (const { file, text } of files) writeFileSync(file, text);
  return files.map(({ file }) => file);
}

const PROTOCOL = `A node is a program that reads messages from stdin and writes messages to stdout: one JSON object per line,
flushed after each message. Anything that it writes to stderr is saved as its log.

    {"src":"c1","dest":"n1","body":{"type":"echo","msg_id":1,"echo":"hello"}}
    {"src":"n1","dest":"c1","body":{"type":"echo_ok","in_reply_to":1,"echo":"hello"}}

| field | meaning |
| --- | --- |
| \`src\`, \`dest\` | the sender and the recipient: a node, a client (whose name begins with c) or a service |
| \`type\` | the request type; a response has the same type with \`_ok\` appended |
| \`msg_id\` | a number that is unique for each sender |
| \`in_reply_to\` | in a response, the \`msg_id\` of the request |

A response must have exactly the documented fields. Messages between nodes can have any body.

The first message tells a node its name and the names of all nodes:

    → {"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1","n2","n3"]}
    ← {"type":"init_ok","in_reply_to":1}

Messages between nodes, and between nodes and services, can be delayed and reordered. A partition drops them
silently. Clients are never partitioned.`;

/** Formats a request and its response, with matching message IDs. */
function formatExchange({ description, request, response }: Exchange): string {
  const requestJson = JSON.stringify({ ...request, msg_id: 1 });
  const responseJson = JSON.stringify({ ...response, in_reply_to: 1 });
  return `${description}\n\n    → ${requestJson}\n    ← ${responseJson}\n`;
}

function protocolPage(): string {
  const errors = ERROR_KINDS.map(
    ([code, { name, definite, description }]) =>
      `| ${code} | ${name} | ${definite ? 'yes' : 'no'} | ${description} |`,
  );
  const services = SERVICE_REFERENCE.flatMap(({ names, about, exchanges }) => [
    `### ${names.join(', ')}\n\n${about}\n`,
    ...exchanges.map(formatExchange),
  ]);
  return [
    `# The Maelstrom protocol ${MARK}\n\n${PROTOCOL}\n`,
    '## Errors\n\n    ← {"type":"error","in_reply_to":1,"code":22,"text":"expected 2, but the value is 3"}\n',
    'A definite error means that the request did not take effect and never will. After any other error, the outcome is indeterminate.\n',
    ['| code | name | definite | meaning |', '| --- | --- | --- | --- |', ...errors, ''].join('\n'),
    '## Services\n\nA node sends messages to a service by name, as it does to another node.\n',
    ...services,
  ].join('\n');
}

function workloadsPage(): string {
  const parts = WORKLOADS.flatMap(({ name, summary }) => {
    const { invalid, exchanges } = WORKLOAD_REFERENCE[name] as (typeof WORKLOAD_REFERENCE)[string];
    return [
      `## ${name}\n\n${summary.slice(0, 1).toUpperCase()}${summary.slice(1)}.\n`,
      ...exchanges.map(formatExchange),
      `**Invalid:** ${invalid}\n`,
    ];
  });
  return [
    `# Workloads ${MARK}\n\nThis page lists the client requests (→) and node responses (←) of each workload, and what makes a test invalid. In every\nworkload, each type of request must succeed at least once.\n`,
    ...parts,
  ].join('\n');
}
