/**
 * Command lines of OpenSSH's client. It never asks a question (`BatchMode`). Whatever the user's configuration says
 * about the host, each connection is a new one, and forwards nothing but our own sockets.
 */
const OPTIONS: Readonly<Record<string, string>> = {
  BatchMode: 'yes',
  ConnectTimeout: '10',
  // After nine seconds without an answer the host counts as gone.
  ServerAliveInterval: '3',
  ServerAliveCountMax: '3',
  ControlPath: 'none',
  RemoteCommand: 'none',
  RequestTTY: 'no',
  ForwardAgent: 'no',
  ForwardX11: 'no',
  PermitLocalCommand: 'no',
  StreamLocalBindUnlink: 'yes',
  LogLevel: 'INFO',
};

/** Unix sockets at both ends of a connection. */
export interface Tunnel {
  /** Connections to the socket `here` lead to the socket `there`. */
  readonly down: { readonly here: string; readonly there: string };
  /** Connections to the socket `there` lead to the socket `here`. */
  readonly up: { readonly here: string; readonly there: string };
}

/** Runs a shell line on a host. `tunnel` absent: the connection carries that line alone. */
export function sshCommand(host: string, line: string, tunnel?: Tunnel): string[] {
  const ways =
    tunnel === undefined
      ? ['-o', 'ClearAllForwardings=yes']
      : [
          ...['-L', `${tunnel.down.here}:${tunnel.down.there}`],
          ...['-R', `${tunnel.up.there}:${tunnel.up.here}`],
        ];
  const options = Object.entries(OPTIONS).flatMap(([name, value]) => ['-o', `${name}=${value}`]);
  return ['ssh', ...options, ...ways, '--', host, line];
}
