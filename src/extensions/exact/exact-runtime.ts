/** The runtime of `--exact` as the host sees it. It only answers planning, because the guest starts the nodes. */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { fromKeys } from '../../base/from-keys.ts';
import { given } from '../../base/given.ts';
import { UserError } from '../../base/user-error.ts';
import { createRuntime } from '../../cluster/create-runtime.ts';
import { PACKET_FEATURES } from '../../cluster/netns/probe.ts';
import { PLAN_OPTIONS } from '../../runner/options/option-table.ts';
import { type PlanRequest, withoutSecrets } from '../../runner/plan/plan-request.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import type { Runtime } from '../../cluster/runtime.ts';
import { findKernel } from './host-programs.ts';

const MEMORY_MB = { default: 2048, min: 512, max: 65_536 };
/** These flags place the nodes outside the guest, or need programs that it lacks. */
const EXCLUDED =
  /^(?:cluster|address|compose|kubernetes|context|namespace|selector|hosts|image|dockerHost|cpus|upgradeTo|runtime)$/;
const SLOW_DISKS = 'disk faults are slow in a guest, so they must be named in --nemesis';

/** Throws a `UserError` if the request or this machine does not allow a guest. */
export function createExactRuntime(request: PlanRequest): [Runtime, NonNullable<Plan['exact']>] {
  const { runtime = '', args = [], guestFiles = [] } = request;
  const flags = given({
    ...request,
    ...(/^(?:auto|netns)$/.test(runtime) && { runtime: undefined }),
  });
  const field = Object.keys(flags).find((each): each is keyof typeof PLAN_OPTIONS =>
    EXCLUDED.test(each),
  );
  if (field !== undefined)
    throw new UserError(
      `--exact cannot be combined with --${PLAN_OPTIONS[field].flag}: it starts one build of a target inside its own guest.`,
      `Remove --${PLAN_OPTIONS[field].flag}, and name the system with --target.`,
    );
  if (withoutSecrets(request).args?.some((arg, i) => arg !== args[i]))
    throw new UserError(
      '--arg contains a secret, which the snapshot of --exact would store.',
      'Remove it; the guest has no network.',
    );
  const missing = guestFiles.find((path) => !existsSync(path));
  if (missing !== undefined) throw new UserError(`--guest-file ${missing} does not exist.`);
  const memoryMb = parseMemory(request.memory);
  findKernel();
  // The kernel has every module that the faults need, so nothing has to be probed.
  const disks =
    /\b(?:power|disk|corrupt|all)\b|\.[cm]?[jt]s\b/.test(`${request.nemesis}`) || SLOW_DISKS;
  const guest = createRuntime({ name: 'netns' }, async () => ({
    driver: '',
    options: {},
    location: 'in a guest',
    packets: fromKeys(PACKET_FEATURES, () => true),
    machine: { mount: disks, files: disks, clock: true },
  }));
  return [guest, { memoryMb, files: guestFiles.map((path) => resolve(path)) }];
}

function parseMemory(text: string | undefined): number {
  if (text === undefined) return MEMORY_MB.default;
  const [, number, unit = ''] = /^(\d+)([mg])b?$/i.exec(text) ?? [];
  const mb = Number(number) * (unit.toLowerCase() === 'g' ? 1024 : 1);
  if (mb >= MEMORY_MB.min && mb <= MEMORY_MB.max) return mb;
  throw new UserError(
    `Invalid --memory "${text}": expected the guest's memory, from ${MEMORY_MB.min}m to ${MEMORY_MB.max / 1024}g.`,
    'For example: --memory 4g',
  );
}
