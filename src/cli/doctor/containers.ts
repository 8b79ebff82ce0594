/** Turns the result of `probeDocker` into findings about the Docker engine and the packet faults that it supports. */
import { findCompose, INSTALL_COMPOSE } from '../../cluster/compose/compose-command.ts';
import { RUN_DOCTOR } from '../../cluster/docker/engine-errors.ts';
import type { PacketFeatures } from '../../cluster/docker/inside/measure.ts';
import { probeDocker } from '../../cluster/docker/probe.ts';
import type { EngineCluster } from '../../cluster/docker/resources.ts';
import { failed, passed, type Finding } from './finding.ts';

/** The name of each packet fault in the doctor's output. */
const PACKET_FAULT_NAMES: Readonly<Record<keyof PacketFeatures, string>> = {
  drop: 'partitions',
  loss: 'packet loss',
  disconnect: 'connection resets',
  rate: 'rate limits',
  copies: 'duplication',
  netem: 'delay, reordering, corruption',
};

export async function examineContainers(): Promise<Finding[]> {
  const { problem, engine, imageReady, oldImages, packets, dead } = await probeDocker({
    measure: true,
  });
  if (problem !== undefined) {
    const hasFix = problem.fix !== '' && problem.fix !== RUN_DOCTOR;
    const fix = hasFix ? problem.fix : 'Check the output of: docker info';
    return [failed('clusters', 'docker', problem.reason, fix), ...dead.map(leftoverFinding)];
  }
  const image = imageReady
    ? 'the hermes image is ready'
    : 'the first run will build the hermes image';
  return [
    passed('clusters', 'docker', `engine ${engine}; ${image}`),
    ...(packets === undefined ? [] : packetFaultFindings(packets)),
    ...dead.map(leftoverFinding),
    ...(oldImages.length === 0 ? [] : [oldImagesFinding(oldImages)]),
  ];
}

export async function examineCompose(): Promise<Finding> {
  const command = await findCompose();
  return command === undefined
    ? failed('programs', 'compose', '--compose needs Docker Compose 2 or later', INSTALL_COMPOSE)
    : passed('programs', 'compose', `${command.join(' ')} is installed, for --compose`);
}

function packetFaultFindings(packets: PacketFeatures): Finding[] {
  const entries = Object.entries(PACKET_FAULT_NAMES) as [keyof PacketFeatures, string][];
  const supported = entries
    .filter(([feature]) => packets[feature] === true)
    .map(([, description]) => description);
  const unsupported = entries.filter(([feature]) => packets[feature] !== true);
  const supportedFinding = passed(
    'faults',
    'docker-packets',
    `containers support ${supported.join(', ')}`,
  );
  const unsupportedFindings = unsupported.map(([feature, description]) => {
    const fix = 'Load the kernel module on the Docker host, if its kernel provides it.';
    return failed(
      'faults',
      `docker-${feature}`,
      `${description} unavailable in containers: ${packets[feature]}`,
      fix,
    );
  });
  return supported.length === 0 ? unsupportedFindings : [supportedFinding, ...unsupportedFindings];
}

function leftoverFinding({ id, name, objects }: EngineCluster): Finding {
  const description = `${objects.length} Docker objects left behind by cluster ${name}, whose supervisor has exited`;
  return failed('clusters', `left-${id}`, description, `hermes cluster down --name ${name}`);
}

function oldImagesFinding(tags: readonly string[]): Finding {
  const description = `${tags.length} ${tags.length === 1 ? 'image' : 'images'} from older versions of hermes`;
  return failed(
    'programs',
    'docker-images',
    description,
    `Remove them with: docker rmi ${tags.join(' ')}`,
  );
}
