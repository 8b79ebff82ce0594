import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { NETWORK_FEATURES } from './abilities.ts';
import { findNetnsBlocker, probeNetns } from './probe.ts';
import { findTool, runTool } from './tool.ts';
import { currentPrivilege, unshareCommand } from './unshare.ts';

const isRoot = process.getuid?.() === 0;

test('reports each feature as available, or with a reason and a fix', async () => {
  const probe = await probeNetns();
  expect(Object.keys(probe.abilities)).toEqual([...NETWORK_FEATURES]);
  for (const found of Object.values(probe.abilities)) {
    if (found === true) continue;
    expect(found.reason).not.toBe('');
    expect(found.fix).toMatch(/\.$/);
  }
  // Dropping packets needs both iptables and the privilege to create the network.
  if (findNetnsBlocker(probe) === undefined)
    expect([probe.iptables, probe.privilege]).not.toContain(null);
});

test('lists the programs to install when they are missing', async () => {
  const url = new URL('./probe.ts', import.meta.url).href;
  const code = `const { probeNetns } = await import('${url}'); console.log(JSON.stringify(await probeNetns()))`;
  const empty = mkdtempSync('/tmp/hermes-empty-');
  try {
    // The sbin directories are searched too, so they must be hidden as well.
    const inside = `mount --bind ${empty} /usr/sbin && mount --bind ${empty} /sbin; exec "$@"`;
    const shell = unshareCommand(currentPrivilege(), ['/bin/sh', '-c', inside, 'sh']);
    const command = [...shell, process.execPath, '--input-type=module', '-e', code];
    const probe = JSON.parse(await runTool(command)) as Awaited<ReturnType<typeof probeNetns>>;
    expect(probe.privilege).toBeNull();
    expect(findNetnsBlocker(probe)?.reason).toMatch(/^not installed: .*iptables-restore/);
    expect(findNetnsBlocker(probe)?.fix).toContain('apt-get install');
  } finally {
    rmSync(empty, { recursive: true });
  }
});

test.skipIf(!isRoot)(
  'keeps a requested directory under /run visible inside the namespaces',
  async () => {
    const directory = mkdtempSync('/run/hermes-keep-');
    try {
      writeFileSync(`${directory}/here`, '');
      const url = new URL('./unshare.ts', import.meta.url).href;
      const code = `
      const { prepareMounts } = await import('${url}');
      const { readdirSync, writeFileSync } = await import('node:fs');
      await prepareMounts(['${directory}', '/tmp']);
      writeFileSync('${directory}/from-inside', '');
      console.log(JSON.stringify([readdirSync('/run').sort(), readdirSync('${directory}').sort()]));`;
      const command = [process.execPath, '--input-type=module', '-e', code];
      const output = JSON.parse(await runTool(unshareCommand('root', command))) as string[][];
      const name = directory.slice('/run/'.length);
      expect(output[0]).toEqual(expect.arrayContaining([name, 'lock', 'netns']));
      expect(output[1]).toEqual(['from-inside', 'here']);
    } finally {
      rmSync(directory, { recursive: true });
    }
  },
);

test('reports the command, exit status and stderr of a failure', async () => {
  await expect(runTool(['ls', '/nowhere'])).rejects.toThrow(
    /^ls \/nowhere: exit 2: .*No such file/,
  );
  await expect(runTool(['no-such-program'])).rejects.toThrow(/ENOENT/);
  await expect(runTool(['sleep', '5'], { timeoutMs: 50 })).rejects.toThrow('killed by SIGKILL');
  expect(findTool('no-such-program')).toBeUndefined();
});
