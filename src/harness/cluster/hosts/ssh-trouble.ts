/** Turns error messages of ssh into one sentence, and what to do about it. */
import { UserError } from '../../../base/user-error.ts';

type Words = readonly [message: string, mend: string];

/** The first that fits tells what is wrong. */
const TROUBLES: readonly (readonly [RegExp, (host: string, said: RegExpExecArray) => Words])[] = [
  [
    /Could not resolve hostname (\S+?):? /,
    (host) => [
      `there is no host ${host}: neither the ssh configuration nor the network knows it.`,
      `Name hosts as you do for ssh; "ssh ${host}" must work. An entry "Host ${host}" in ~/.ssh/config says where it is.`,
    ],
  ],
  [
    /HOST IDENTIFICATION HAS CHANGED/,
    (host, { input }) => [
      `${host} shows another host key than before: it was set up anew, or somebody stands in between.`,
      `If you know why: ${/ssh-keygen .*-R .*/.exec(input)?.[0] ?? `ssh-keygen -R ${host}`}, then log in once by hand: ssh ${host}`,
    ],
  ],
  [
    /Host key verification failed/,
    (host) => [
      `nobody has accepted the host key of ${host} yet.`,
      `Log in once by hand and compare it: ssh ${host}`,
    ],
  ],
  [
    /Permission denied \((.*)\)/,
    (host, [, ways]) => [
      `${host} lets nobody in without a question (it takes: ${ways}).`,
      `"ssh ${host} true" must work without typing: unlock your key for this session with ssh-add, or put it there with ssh-copy-id ${host}.`,
    ],
  ],
  [
    /(Connection timed out|Connection refused|No route to host|Network is unreachable|Operation timed out|Connection (?:closed|reset) by)/,
    (host, [, how]) => [
      `${host} does not answer: ${how?.replace(/ by$/, '').toLowerCase()}.`,
      `Is it on, and does its sshd run? Try: ssh ${host} true`,
    ],
  ],
];

/** `said`: ssh's standard error; `how`: how it ended. */
export function sshTrouble(host: string, said: string, how: string): UserError {
  for (const [pattern, words] of TROUBLES) {
    const found = pattern.exec(said);
    if (found !== null) return new UserError(...words(host, found));
  }
  const last = said.trim().split('\n').at(-1)?.trim();
  return new UserError(
    `the connection to ${host} came to nothing: ${last === undefined || last === '' ? how : last}.`,
    `Try: ssh ${host} true`,
  );
}
