/**
 * Simulates machines for tests with namespaces. Each has its own network, processes, host name, home directory, /tmp
 * and sshd. Nothing is added to this machine's namespaces, and everything exits with this process. The machines share
 * the kernel, and therefore the clock and the CPUs. This requires root.
 */
import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import {
  appendFileSync,
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { homedir } from 'node:os';
import { createInterface } from 'node:readline';
import { delimiter, join } from 'node:path';
import { findTool, toolPath } from '../netns/tool.ts';
import { unshareCommand } from '../netns/unshare.ts';

const NET = '10.219.8';
const PREFIX = join('/tmp', 'hermes-machines-');

/**
 * The init script of the lab, which connects every machine to one bridge. Its arguments are the lab's directory and the
 * machine names.
 */
const LAB = `set -e
dir=$1; shift
mount -t tmpfs tmpfs /run; mkdir /run/netns /run/sshd
ip link set lo up
ip link add br0 type bridge forward_delay 0; ip addr add ${NET}.254/24 dev br0; ip link set br0 up
i=0
for name in "$@"; do
  i=$((i + 1))
  ip netns add "$name"
  ip link add "p-$name" type veth peer name eth0 netns "$name"
  ip link set "p-$name" master br0 up
  ip -n "$name" addr add ${NET}.$i/24 dev eth0
  ip -n "$name" link set eth0 up; ip -n "$name" link set lo up
  nsenter --net="/run/netns/$name" unshare --mount --pid --fork --kill-child --uts --mount-proc \\
    --propagation private sh "$dir/machine" "$dir/$name" "$name" >"$dir/$name/log" 2>&1 </dev/null &
  echo "$name $!"
done
for name in "$@"; do
  until grep -q 'Server listening' "$dir/$name/log"; do sleep 0.05; done
done
echo up
cat >/dev/null`;

/** The init script of a machine, which execs its sshd. Its arguments are the machine's directory and name. */
const MACHINE = `set -e
hostname "$2"
mount -t tmpfs tmpfs /run; mkdir /run/sshd
cp "$1/../hostkey" "$1/../id.pub" "$1/sshd_config" /run
mount --bind "$1/home" "$HOME"; mount --bind "$1/tmp" /tmp
exec /usr/sbin/sshd -D -e -f /run/sshd_config`;

export interface Machines {
  readonly dir: string;
  /** A directory to prepend to PATH. It contains an `ssh` that can reach the machines. */
  readonly bin: string;
  /** Runs a shell command on a machine. */
  on(name: string, line: string): string;
  /** Kills a machine, as a power failure would. */
  kill(name: string): void;
  stop(): Promise<void>;
}

/** Returns the reason why machines cannot be simulated here, if any. */
export function machinesSkipReason(): string | undefined {
  if (process.platform !== 'linux' || process.getuid?.() !== 0)
    return 'machines need root on Linux';
  const missing = ['unshare', 'nsenter', 'ip', 'sshd', 'ssh'].find((name) => !findTool(name));
  return missing === undefined ? undefined : `there is no ${missing}`;
}

/** Starts the machines. Those in `withNode` get this Node on their PATH, and the rest use the system's. */
export async function startMachines(
  names: readonly string[],
  withNode: readonly string[] = names,
): Promise<Machines> {
  const dir = mkdtempSync(PREFIX);
  chmodSync(dir, 0o755);
  for (const key of ['id', 'hostkey'])
    execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', join(dir, key)]);
  writeFileSync(join(dir, 'machine'), MACHINE);
  for (const name of names) {
    for (const directory of ['home', 'tmp', 'bin'])
      mkdirSync(join(dir, name, directory), { recursive: true });
    chmodSync(join(dir, name, 'tmp'), 0o1777);
    const path = withNode.includes(name) ? [join(process.execPath, '..')] : [];
    writeFileSync(join(dir, name, 'sshd_config'), sshdConfig([...path, '/usr/bin', '/bin']));
  }
  const [command = '', ...args] = unshareCommand('root', ['sh', '-c', LAB, 'sh', dir, ...names]);
  const lab = spawn(command, args, {
    stdio: ['pipe', 'pipe', 'inherit'],
    env: { PATH: toolPath(), HOME: homedir() },
  });
  const pids = await readMachinePids(lab);
  writeClient(dir, names, lab);
  return {
    dir,
    bin: join(dir, 'bin'),
    on: (name, line) => execFileSync(join(dir, 'bin/ssh'), [name, line], { encoding: 'utf8' }),
    kill: (name) => void inLab(lab, ['kill', '-KILL', pids.get(name) ?? '']),
    stop: async () => {
      const ended = new Promise((resolve) => lab.once('exit', resolve));
      lab.stdin?.end();
      await ended;
      rmSync(dir, { recursive: true, force: true });
    },
  };
}

function sshdConfig(path: readonly string[]): string {
  return `ListenAddress 0.0.0.0
HostKey /run/hostkey
AuthorizedKeysFile /run/id.pub
StrictModes no
UsePAM no
PasswordAuthentication no
PidFile none
MaxStartups 100
SetEnv PATH=${path.join(delimiter)}
`;
}

/** Returns each machine's pid in the lab's PID namespace. */
async function readMachinePids(lab: ChildProcess): Promise<ReadonlyMap<string, string>> {
  const pids = new Map<string, string>();
  for await (const line of createInterface({
    input: lab.stdout as NonNullable<typeof lab.stdout>,
  })) {
    if (line === 'up') return pids;
    const [name = '', pid = ''] = line.split(' ');
    pids.set(name, pid);
  }
  throw new Error('the machines did not come up');
}

/**
 * Writes an `ssh` wrapper that runs in the lab's network with its own configuration, so that the user's is untouched.
 */
function writeClient(dir: string, names: readonly string[], lab: ChildProcess): void {
  const hosts = names.map((name, i) => `Host ${name}\n  HostName ${NET}.${i + 1}\n`);
  const known = readFileSync(join(dir, 'hostkey.pub'), 'utf8');
  writeFileSync(join(dir, 'known'), names.map((_, i) => `${NET}.${i + 1} ${known}`).join(''));
  const all = `Host *\n  IdentityFile ${dir}/id\n  UserKnownHostsFile ${dir}/known\n  GlobalKnownHostsFile none\n`;
  writeFileSync(join(dir, 'ssh_config'), hosts.join(''));
  appendFileSync(join(dir, 'ssh_config'), all);
  mkdirSync(join(dir, 'bin'));
  const inside = `nsenter --target ${initPid(lab)} --net --`;
  const script = `#!/bin/sh\nexec ${inside} ${findTool('ssh')} -F ${dir}/ssh_config "$@"\n`;
  writeFileSync(join(dir, 'bin/ssh'), script, { mode: 0o755 });
}

/** Returns the pid of the lab's init process. */
function initPid({ pid }: ChildProcess): string {
  return readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').trim();
}

function inLab(lab: ChildProcess, argv: readonly string[]): string {
  const inside = ['--target', initPid(lab), '--pid', '--mount', '--', ...argv];
  return execFileSync('nsenter', inside, { encoding: 'utf8' });
}
