/** Finds the ports of a member that clients do not connect to, such as a database behind a proxy. */

/** The command that lists the listening TCP sockets of a network namespace. */
export const LIST_SOCKETS: readonly string[] = ['ss', '-Htln'];

/** Returns the ports that other members can reach, in ascending order, from the output of `LIST_SOCKETS`. */
export function parseListeningPorts(output: string): number[] {
  const ports = output.split('\n').flatMap((line) => {
    const [, host = '', port] = /^(.*):(\d+)$/.exec(line.trim().split(/\s+/)[3] ?? '') ?? [];
    return port === undefined || /^\[?(?:(?:::ffff:)?127\.|::1\])/.test(host) ? [] : [Number(port)];
  });
  return [...new Set(ports)].toSorted((a, b) => a - b);
}
