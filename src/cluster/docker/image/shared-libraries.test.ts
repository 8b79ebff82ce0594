import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { findLibraries, layOutLibraries, resolveParent } from './shared-libraries.ts';

test.runIf(process.platform === 'linux')(
  'places each library where the loader finds it for a program that has moved',
  async () => {
    const system = await findLibraries(['/bin/sh']);
    const libc = resolveParent(system.find((path) => /libc[.-]/.test(path)) as string);
    const relative = '/home/a/env/bin/../lib/./libnode.so.1';
    const absolute = '/opt/icu/lib/libicu.so.2';
    const { files, fallbacks } = layOutLibraries(
      [relative, absolute, ...system],
      '/home/a/env/bin/node',
      '/usr/local/bin/node',
    );
    expect(files.get('/usr/local/lib/libnode.so.1')).toBe(relative);
    expect([files.get(absolute), files.has(libc)]).toEqual([absolute, true]);
    expect([...fallbacks]).toEqual([[join(dirname(libc), 'libicu.so.2'), absolute]]);
  },
);
