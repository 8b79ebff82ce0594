/** Runs the conformance suite of drivers on this machine. `hosts/hosts.cluster.test.ts` runs it over SSH. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll } from 'vitest';
import { testDirectory } from '../history/directory.case.ts';
import { findCompose } from './compose/compose-command.ts';
import { composeRuntime } from './compose/compose-runtime.ts';
import { dockerRuntime } from './docker/docker-runtime.ts';
import { resolveEngine } from './docker/engine.ts';
import { ensureImage } from './docker/image/program-image.ts';
import { INSIDE } from './docker/inside-paths.ts';
import { driverConforms, memberScript } from './driver.case.ts';
import {
  dockerSkipReason,
  listEngineResources,
  netnsSkipReason,
  usePrivateStateDirectory,
} from './lab.case.ts';
import { netnsRuntime, processRuntime } from './local/local-runtime.ts';

const state = usePrivateStateDirectory();
const dir = testDirectory();
afterAll(async () => {
  await docker(['image', 'rm', NEW_IMAGE]).catch(() => {});
  state.remove();
});

const findImage = async (): Promise<string> =>
  ensureImage(await resolveEngine(undefined), () => {});
const NEW_IMAGE = `hermes-test-upgrade:${process.pid}`;
const docker = async (args: string[], input = ''): Promise<string> =>
  (await resolveEngine(undefined)).call(args, { input });

const onEngine = {
  async newImage() {
    const container = (await docker(['create', await findImage()])).trim();
    await docker([
      'commit',
      '--change',
      'ENV BUILD=new',
      '--change',
      'LABEL hermes.image=test',
      container,
      NEW_IMAGE,
    ]);
    await docker(['rm', container]);
    return NEW_IMAGE;
  },
  node: INSIDE.node,
  leftovers: () => listEngineResources(state.root),
  unavailable: await dockerSkipReason(),
};

driverConforms({ name: 'process', runtime: () => processRuntime, node: process.execPath });
driverConforms({
  name: 'netns',
  runtime: () => netnsRuntime,
  node: process.execPath,
  unavailable: await netnsSkipReason(),
});
driverConforms({
  ...onEngine,
  name: 'docker',
  runtime: async () => dockerRuntime({ image: await findImage() }),
});
driverConforms({
  ...onEngine,
  name: 'compose',
  async runtime() {
    const member = {
      image: await findImage(),
      volumes: ['/anonymous'],
      entrypoint: [INSIDE.node, '-e', memberScript('0.0.0.0', 80)],
    };
    const file = join(dir, 'compose.yaml');
    writeFileSync(file, JSON.stringify({ services: { n1: member, n2: member } }));
    return (await composeRuntime({ compose: [file], address: 'n1:80,n2:80' })).runtime;
  },
  layout: { groups: [['n1', 'n2']], spared: [], jobs: [] },
  ...((await findCompose()) === undefined && { unavailable: 'Docker Compose is not installed' }),
});
