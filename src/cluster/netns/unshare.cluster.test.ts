import { expect, test } from 'vitest';
import { runTool } from './tool.ts';
import { currentPrivilege, unshareCommand } from './unshare.ts';

function runInside(code: string): Promise<string> {
  return runTool(unshareCommand(currentPrivilege(), [process.execPath, '-e', code], false));
}

test('an orphan does not remain as a zombie', async () => {
  const output = await runInside(`
    const pid = child_process.execSync('sleep 60 >&- 2>&- & echo $!');
    process.kill(Number(pid), 'SIGKILL');
    let attempts = 500;
    setInterval(() => {
      const exists = fs.existsSync('/proc/' + Number(pid));
      if (exists && --attempts > 0) return;
      console.log(exists ? 'zombie' : 'reaped');
      process.exit();
    }, 10);`);
  expect(output.trim()).toBe('reaped');
});

test('the command fails if the program fails', async () => {
  await expect(runInside('console.error("broken"); process.exit(3)')).rejects.toThrow('broken');
});
