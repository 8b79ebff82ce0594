/**
 * The entry point of a supervisor. The first line of stdin is a `SupervisorConfig`. When stdin closes, the parent
 * process is gone, so the supervisor cleans up and exits unless the cluster was detached. It prints one line on stdout
 * to report that it is listening, or why it failed.
 */
import { mkdirSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { Holder } from './holder.ts';
import type { HolderConfig } from './holder-config.ts';

const lines = createInterface({ input: process.stdin });
lines.once('line', (line) => void begin(JSON.parse(line) as HolderConfig));
process.stdout.on('error', () => {});

async function begin(config: HolderConfig): Promise<void> {
  try {
    // This fails if the directory exists, which ensures that two supervisors never share a name.
    mkdirSync(config.dir, { mode: 0o700 });
  } catch (error) {
    say({ error: (error as NodeJS.ErrnoException).code ?? String(error) });
    process.exit(1);
  }
  const holder = new Holder(config);
  const end = (code: number) => (): void =>
    void holder.stop().then(
      () => process.exit(code),
      // Rethrowing would trigger the handler below and loop forever.
      (error: Error) => {
        process.stderr.write(`${error.stack ?? error.message}\n`);
        process.exit(1);
      },
    );
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, end(0));
  process.on('uncaughtException', (error) => {
    process.stderr.write(`${error.stack ?? error.message}\n`);
    end(1)();
  });
  lines.once('close', () => {
    if (!holder.kept) end(0)();
  });
  try {
    await holder.listen();
    say({ listening: true });
  } catch (error) {
    say({ error: String(error) });
    end(1)();
  }
}

function say(message: object): void {
  process.stdout.write(`${JSON.stringify(message)}\n`);
}
