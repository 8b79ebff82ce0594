/** What a node has to know, as two pages: the protocol, and the workloads. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { UserError } from '../../base/user-error.ts';
import { ERROR_KINDS } from '../../harness/wire/node-protocol/errors.ts';
import { WORKLOADS } from '../workloads/workloads.ts';
import { type Exchange, SERVICE_REFERENCE } from './service-exchanges.ts';
import { WORKLOAD_REFERENCE } from './workload-exchanges.ts';

/** In the first line of each page: whoever finds it may write the page anew. */
const MARK = '<!-- written by hermes maelstrom doc -->';

/** Writes the pages, and returns the files. Throws a `UserError` where somebody else's file has one of these names. */
export function writePages(folder: string): string[] {
  const pages = { 'protocol.md': protocolPage(), 'workloads.md': workloadsPage() };
  const files = Object.entries(pages).map(([name, text]) => ({ file: join(folder, name), text }));
  const taken = files.find(
    ({ file }) => existsSync(file) && !readFileSync(file, 'utf8').includes(MARK),
  );
  if (taken !== undefined)
    throw new UserError(
      `${taken.file} is there already, and hermes did not write it.`,
      'Name another place: --folder notes.',
    );
  mkdirSync(folder, { recursive: true });
  for (const { file, text } of files) writeFileSync(file, text);
  return files.map(({ file }) => file);
}

const PROTOCOL = `A node is a program that reads messages from stdin and writes messages to stdout: one JSON object a line, and
a flush behind each. What it writes to stderr is its log.

    {"src":"c1","dest":"n1","body":{"type":"echo","msg_id":1,"echo":"hello"}}
    {"src":"n1","dest":"c1","body":{"type":"echo_ok","in_reply_to":1,"echo":"hello"}}

| field | what |
| --- | --- |
| \`src\`, \`dest\` | who wrote it, and to whom: a node, a client (its name begins with c), a service |
| \`type\` | what is asked for; an answer has the same with \`_ok\` |
| \`msg_id\` | a number that the sender never uses twice |
| \`in_reply_to\` | of an answer: the \`msg_id\` of the request |

An answer has the fields that are shown for it and no others. Nodes may say to each other what they like.

The first message tells a node its name and those of all nodes:

    → {"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1","n2","n3"]}
    ← {"type":"init_ok","in_reply_to":1}

Messages between nodes, and between nodes and services, take time and overtake each other. In a partition they are
lost, and nobody is told. Clients are never cut off.`;

/** A request and its answer on two lines, with the numbers that connect them. */
function exchangeText({ does, request, answer }: Exchange): string {
  const asked = JSON.stringify({ ...request, msg_id: 1 });
  const said = JSON.stringify({ ...answer, in_reply_to: 1 });
  return `${does}\n\n    → ${asked}\n    ← ${said}\n`;
}

function protocolPage(): string {
  const errors = ERROR_KINDS.map(
    ([code, { name, definite, means }]) =>
      `| ${code} | ${name} | ${definite ? 'yes' : 'no'} | ${means} |`,
  );
  const services = SERVICE_REFERENCE.flatMap(({ names, about, exchanges }) => [
    `### ${names.join(', ')}\n\n${about}\n`,
    ...exchanges.map(exchangeText),
  ]);
  return [
    `# The protocol of Maelstrom's nodes ${MARK}\n\n${PROTOCOL}\n`,
    '## Errors\n\n    ← {"type":"error","in_reply_to":1,"code":22,"text":"it is 3 by now"}\n',
    'After a definite error the request has not been carried out and never will be. After any other it may have been.\n',
    ['| code | name | definite | means |', '| --- | --- | --- | --- |', ...errors, ''].join('\n'),
    '## Services\n\nA node can write to these names as to another node.\n',
    ...services,
  ].join('\n');
}

function workloadsPage(): string {
  const parts = WORKLOADS.flatMap(({ name, summary }) => {
    const { invalid, exchanges } = WORKLOAD_REFERENCE[name] as (typeof WORKLOAD_REFERENCE)[string];
    return [
      `## ${name}\n\n${summary.slice(0, 1).toUpperCase()}${summary.slice(1)}.\n`,
      ...exchanges.map(exchangeText),
      `**Invalid:** ${invalid}\n`,
    ];
  });
  return [
    `# Workloads ${MARK}\n\nWhat clients ask (→), what a node answers (←), and what makes a test invalid. In every workload each kind of\nrequest must succeed at least once.\n`,
    ...parts,
  ].join('\n');
}
