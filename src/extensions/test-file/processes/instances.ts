/** Validates the `processes` of a test, and lists their instances. */
import { isObject, type Members, validateMembers } from '../../../base/modules/members.ts';
import { didYouMean } from '../../../base/nearest.ts';
import type { NodeName } from '../../../base/operation.ts';
import { UserError } from '../../../base/user-error.ts';
import type { Process } from '../test.ts';

export interface Instance extends Process {
  readonly name: NodeName;
  /** The name under which the test lists the process. */
  readonly service: string;
}

const MEMBERS: Members = {
  command: 'string',
  instances: 'number?',
  env: 'value?',
  port: 'number?',
  listens: 'boolean?',
  ready: 'string?',
};
const MAX_INSTANCES = 16;
const EXAMPLE = "For example: processes: { api: { command: 'node api.js' } }";

export function listInstances(processes: Readonly<Record<string, Process>>): Instance[] {
  return Object.entries(processes).flatMap(([service, process]) => {
    const { instances: length = 1 } = process;
    return Array.from({ length }, (_, i) => ({
      ...process,
      service,
      name: length === 1 ? service : `${service}${i + 1}`,
    }));
  });
}

export function validateProcesses(processes: unknown, source: string): void {
  if (!isObject(processes) || Array.isArray(processes) || Object.keys(processes).length === 0)
    throw new UserError(`${source}: "processes" must name at least one process.`, EXAMPLE);
  for (const [name, process] of Object.entries(processes))
    validateProcess(name, process, `${source}, process "${name}"`);
  const names = listInstances(processes as Record<string, Process>).map(({ name }) => name);
  const repeated = names.find((name, i) => names.indexOf(name) < i);
  if (repeated !== undefined)
    throw new UserError(`${source}: more than one process is named "${repeated}".`, 'Rename one.');
  if (names.length > MAX_INSTANCES)
    throw new UserError(
      `${source}: the test has ${names.length} processes, but the limit is ${MAX_INSTANCES}.`,
      'Two instances of a service are enough for most races.',
    );
}

function validateProcess(name: string, process: unknown, source: string): void {
  const reject = (problem: string, hint = 'Fix the file and try again.'): never => {
    throw new UserError(`${source}: ${problem}.`, hint);
  };
  // The name is a host in URLs, which do not keep capital letters.
  if (!/^[a-z][a-z\d_-]{0,30}$/.test(name) || name === 'localhost')
    reject('a name must start with a lower-case letter, and continue with those, digits, - or _');
  if (!isObject(process)) return reject('it must be an object', EXAMPLE);
  const known = Object.keys(MEMBERS);
  for (const member of Object.keys(process).filter((each) => !known.includes(each)))
    reject(
      `a process has no member "${member}"`,
      `${didYouMean(member, known)}Its members are: ${known.join(', ')}.`,
    );
  validateMembers(process, MEMBERS, source, 'process');
  const { instances = 1, env = {}, port, listens, ready } = process as unknown as Process;
  if (!isWithin(instances, MAX_INSTANCES)) reject(`"instances" must be from 1 to ${MAX_INSTANCES}`);
  if (port !== undefined && !isWithin(port, 65_535)) reject('"port" must be from 1 to 65535');
  if (!isObject(env) || Object.values(env).some(isObject)) reject('"env" must hold strings');
  if (port !== undefined && instances > 1)
    reject('several instances cannot share one "port"', 'Make the application listen on $PORT.');
  if (listens === false && (port !== undefined || ready !== undefined))
    reject('a process that does not listen has no "port" and no "ready" path');
  if (ready?.startsWith('/') === false) reject('"ready" must be a path', "For example: '/health'");
}

function isWithin(number: number, max: number): boolean {
  return Number.isInteger(number) && number >= 1 && number <= max;
}
