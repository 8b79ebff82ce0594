/** Runs the built `hermes fuzz` on a distribution's kernel in QEMU, which loads its modules on demand like an installed one. */
import { globSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, test } from 'vitest';
import { findKernel } from '../../extensions/exact/host-programs.ts';
import { testDirectory } from '../../history/directory.case.ts';
import { canRunGuest, runInGuest } from './shaping-guest.case.ts';
import { findTool } from './tool.ts';

const ROOT = resolve(import.meta.dirname, '../../..');
const GUEST_TIMEOUT_MS = 5_400_000;

export interface GuestSetup {
  /** The shell text that precedes the command. */
  readonly prefix: string;
  readonly flags: string;
  /** The additional programs that the guest needs. */
  readonly programs: readonly string[];
}

export const AS_ORDINARY_USER: GuestSetup = {
  prefix: `${findTool('setpriv')} --reuid 65534 --regid 65534 --clear-groups`,
  flags: '--seed 1',
  programs: [],
};

/** `pivot_root`, with which the engine would start a container, does not work in the initial RAM disk. */
export const IN_DOCKER: GuestSetup = {
  prefix: `
mount -t cgroup2 none /sys/fs/cgroup
DOCKER_RAMDISK=1 dockerd --data-root /dev/shm/docker --userland-proxy=false >/tmp/dockerd.log 2>&1 &
for try in $(seq 60); do docker version >/dev/null 2>&1 && break; sleep 1; done
`,
  // The emulator is slow to start containers, so five nodes and the membership changes would take over 20 minutes.
  flags: '--runtime docker --nodes 3 --no-membership --seed 1',
  programs: [
    'docker',
    'dockerd',
    'docker-init',
    'containerd',
    'containerd-shim-runc-v2',
    'runc',
    'ldd',
    'bash',
  ],
};

export interface GuestRun {
  readonly results: Record<string, unknown>;
  /** The values of the history's events that end a fault. */
  readonly faults: readonly Record<string, unknown>[];
}

export async function fuzzInGuest(setup: GuestSetup, dir: string): Promise<GuestRun> {
  const { moduleDir } = findKernel();
  const script = `
for module in $(cut -d ' ' -f 1 /proc/modules); do rmmod $module; done
mkdir -p /lib/modules /usr/bin; ln -s /busybox/rm /usr/bin/rm; cp -a ${moduleDir} /lib/modules/; depmod; echo /busybox/modprobe >/proc/sys/kernel/modprobe
ip link set lo up; mkdir -m 777 /tmp/home; cd /tmp/home; export HOME=/tmp/home
${setup.prefix} node ${ROOT}/bin/run.js fuzz --json ${setup.flags} >result.json
grep '"f":"stop ' histories/latest/history.jsonl; tr -d '\\n' <result.json; echo`;
  const files = [
    ...globSync(join(moduleDir, '**')),
    ...globSync(['bin/*.js', 'oclif.manifest.json', 'dist/*.*'].map((name) => join(ROOT, name))),
    ...setup.programs.map((name) => findTool(name) as string),
  ];
  const contents = { root: ROOT, files, timeoutMs: GUEST_TIMEOUT_MS };
  const output = await runInGuest(['/busybox/sh', '-c', script], dir, contents);
  const lines = output.trim().split('\n');
  const [results, ...events] = lines.toReversed().map((line) => JSON.parse(line));
  return { results, faults: events.map(({ value }) => value) };
}

/** Most users' kernels have netem, so their default run delays its links with tc instead of the link proxy. */
export function testPlainRun(runtime: string, setup: GuestSetup): void {
  const directory = testDirectory();
  test.skipIf(!canRunGuest() || !setup.programs.every((program) => findTool(program)))(
    `a plain run on ${runtime} delays packets with netem on a distribution's kernel`,
    async () => {
      const { results, faults } = await fuzzInGuest(setup, directory);
      expect(results).toMatchObject({ valid: true, runtime, left: [] });
      expect(results['handovers']).toBeGreaterThan(2);
      expect(faults.filter((fault) => 'error' in fault)).toEqual([]);
      // The link proxy would count frames instead.
      const delay = faults.find(({ shape }) => shape === 'delay');
      expect(delay).toMatchObject({
        bitten: true,
        counters: { packetsDelayed: expect.any(Number) },
      });
    },
    GUEST_TIMEOUT_MS + 120_000,
  );
}
