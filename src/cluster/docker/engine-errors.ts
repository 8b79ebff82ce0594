/** Translates Docker's error messages into a one-sentence error and a suggested fix. */
import { UserError } from '../../base/user-error.ts';

type KnownError = Readonly<{ pattern: RegExp; why: string; fix: string }>;

/** Docker's known error messages, in order of precedence: the first matching pattern is used. */
const KNOWN_ERRORS: readonly KnownError[] = [
  {
    pattern: /permission denied.*(docker\.sock|docker daemon|docker API)/is,
    why: 'this user has no permission to access the Docker engine',
    fix: 'Join the docker group (sudo usermod -aG docker $USER, then log in again), or run as root.',
  },
  {
    pattern:
      /cannot connect to the docker daemon|is the docker daemon running|error during connect|connection refused|no such host|failed to connect to the docker API|dial unix .*no such file/i,
    why: 'the Docker engine is not responding',
    fix: 'Start it (sudo systemctl start docker), or select another with --docker-host or DOCKER_HOST.',
  },
  {
    pattern: /no such host|context .* (does not exist|not found)|unable to parse docker host/i,
    why: 'the Docker engine does not exist',
    fix: 'List the engines with docker context ls, or pass --docker-host URL.',
  },
  {
    pattern: /no space left on device|disk quota exceeded/i,
    why: "the Docker host's disk is full",
    fix: 'Free up space, for example with: docker system prune.',
  },
  {
    pattern: /address pools have been fully subnetted|could not find an available/i,
    why: 'the engine has no addresses left for another network',
    fix: 'Remove unused networks with: docker network prune.',
  },
  {
    // A program with file capabilities fails in the same way, so the pattern names Node, which has none.
    pattern: /exec \/usr\/local\/bin\/node: operation not permitted/,
    why: "the engine refuses containers with no-new-privileges, as Docker from Ubuntu's snap does",
    fix: 'hermes does not run containers without that protection. Replace the snap with a package (apt-get install docker.io), or select another engine with --docker-host.',
  },
  {
    pattern: /custom device "\/dev\/fuse"/i,
    why: 'the Docker host has no /dev/fuse, which disk faults need',
    fix: 'On the Docker host, run as root: modprobe fuse.',
  },
  {
    pattern: /is not a shared mount/i,
    why: "the engine's data directory is not on a shared mount, which disk faults need",
    fix: 'On the Docker host, run mount --make-shared as root on the mount that holds it.',
  },
  {
    pattern: /cgroup|cpu cfs|NanoCPUs|minimum memory limit|range of cpus/i,
    why: 'the engine cannot enforce these limits',
    fix: 'Choose other values for --cpus and --memory, or omit them.',
  },
];

/** The fix for an unrecognized error. */
export const RUN_DOCTOR = 'Run hermes doctor to see what is missing.';

/** Converts a failed Docker command to a `UserError`. An existing `UserError` is returned unchanged. */
export function toEngineError(action: string, stderr: string, error: Error): UserError {
  if (error instanceof UserError) return error;
  const text = stderr.trim();
  const knownError = KNOWN_ERRORS.find(({ pattern }) => pattern.test(text));
  const detail = lastLine(text) ?? error.message;
  if (knownError === undefined)
    return new UserError(`docker could not ${action}: ${detail}`, RUN_DOCTOR);
  return new UserError(
    `docker could not ${action}: ${knownError.why}.`,
    `${knownError.fix} (${detail})`,
  );
}

/** Matches the lines that the client prints after the cause. */
const TRAILER = /^(?:See 'docker|Usage:|Run 'docker|(?:Error: )?failed to start containers)/;

function lastLine(text: string): string | undefined {
  const line = text
    .split('\n')
    .filter((each) => each.trim() !== '' && !TRAILER.test(each))
    .at(-1);
  return line?.replace(/^(Error response from daemon|ERROR|error): /i, '').trim();
}
