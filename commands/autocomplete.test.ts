import { execFileSync } from 'node:child_process';
import { expect, test, vi } from 'vitest';
import { sourceConfig } from '../scripts/docs/write.ts';
import { testDirectory } from '../src/history/directory.case.ts';
import { writeCompletion } from '../src/cli/completion.ts';

const cache = testDirectory();

test('bash completes commands, flags and file names', async () => {
  vi.stubEnv('XDG_CACHE_HOME', cache);
  vi.stubEnv('NODE_ENV', 'production'); // Otherwise oclif warns about its own plugin.
  const line = await writeCompletion(await sourceConfig(), 'bash');
  vi.unstubAllEnvs();
  const tab = (...words: string[]): string[] => {
    const typed = ['hermes', ...words].map((word) => `'${word}'`).join(' ');
    const script = `${line}; COMP_WORDS=(${typed}); COMP_CWORD=${words.length}; _hermes_autocomplete; echo "\${COMPREPLY[@]}"`;
    const found = execFileSync('bash', ['-c', script], { encoding: 'utf8' }).trim().split(' ');
    return [...new Set(found)]; // bash removes duplicates too.
  };
  expect(tab('ru')).toEqual(['runs']);
  expect(tab('cluster', 'par')).toEqual(['partition']);
  expect(tab('fuzz', '--sto')).toEqual(['--stop-on-violation', '--store']);
  const registered = execFileSync('bash', ['-c', `${line}; complete -p hermes`], {
    encoding: 'utf8',
  });
  expect(registered).toBe('complete -o default -F _hermes_autocomplete hermes\n');
});
