/**
 * The entry point of a replica container that is started manually (`docker/compose.yaml`). Such a container always
 * restarts with the same flags, so this drops `--bootstrap` once the data directory is in use, and then runs the
 * replica.
 */
import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

const args = process.argv.slice(2);
const data = args.find((arg) => arg.startsWith('--data='))?.slice('--data='.length) ?? '/data';
const hasStartedBefore = existsSync(`${data}/incarnation`);
const replicaArgs = args.filter((arg) => !(hasStartedBefore && arg === '--bootstrap'));
const replica = fileURLToPath(new URL('../../../kv/server/main.js', import.meta.url));
(process as Required<Pick<NodeJS.Process, 'execve'>>).execve(
  process.execPath,
  [process.execPath, replica, ...replicaArgs],
  process.env,
);
