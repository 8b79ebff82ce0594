/**
 * Builds `ssh` command lines. The client never prompts (`BatchMode`). Regardless of the user's configuration, each
 * connection is a new one and forwards only the sockets of hermes.
 */
const OPTIONS: Readonly<Record<string, string>> = {
  BatchMode: 'yes',
  ConnectTimeout: '10',
  // ssh disconnects after three keepalives, or nine seconds, without a response.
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

/** The Unix sockets at both ends of an SSH connection. */
export interface Tunnel {
  /** Connections to the local socket `here` are forwarded to the remote socket `there`. */
  readonly down: { readonly here: string; readonly there: string };
  /** Connections to the remote socket `there` are forwarded to the local socket `here`. */
  readonly up: { readonly here: string; readonly there: string };
}

/** Returns the command line that runs a shell command on a host. Without `tunnel`, nothing is forwarded. */
export function sshCommand(host: string, command: string, tunnel?: Tunnel): string[] {
  const forwarding =
    tunnel === undefined
      ? ['-o', 'ClearAllForwardings=yes']
      : [
          '-L',
          `${tunnel.down.here}:${tunnel.down.there}`,
          '-R',
          `${tunnel.up.there}:${tunnel.up.here}`,
        ];
  const options = Object.entries(OPTIONS).flatMap(([name, value]) => ['-o', `${name}=${value}`]);
  return ['ssh', ...options, ...forwarding, '--', host, command];
}
