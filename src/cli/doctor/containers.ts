/** Turns the result of `probeDocker` into findings about the Docker engine and the packet faults that it supports. */
import type { PacketMeans } from '../../harness/cluster/docker/inside/measure.ts';
import { probeDocker } from '../../harness/cluster/docker/probe.ts';
import type { Found } from '../../harness/cluster/docker/remains.ts';
import { fails, works, type Finding } from './finding.ts';

/** The name of each packet fault in the doctor's output. */
const PACKETS: Readonly<Record<keyof PacketMeans, string>> = {
  drop: 'partitions',
  loss: 'packet loss',
  disconnect: 'connection resets',
  rate: 'rate limits',
  copies: 'duplication',
  netem: 'delay, reordering, corruption',
};

export async function examineContainers(): Promise<Finding[]> {
  const { trouble, engine, imageReady, oldImages, packets, dead } = await probeDocker({
    measure: true,
  });
  if (trouble !== undefined) {
    const mend = trouble.fix === '' ? 'Check the output of: docker info' : trouble.fix;
    return [fails('clusters', 'docker', trouble.reason, mend)];
  }
  const image = imageReady
    ? 'the hermes image is ready'
    : 'the first run will build the hermes image';
  return [
    works('clusters', 'docker', `engine ${engine}; ${image}`),
    ...(packets === undefined ? [] : packetFaults(packets)),
    ...dead.map(remains),
    ...(oldImages.length === 0 ? [] : [images(oldImages)]),
  ];
}

function packetFaults(packets: PacketMeans): Finding[] {
  const each = Object.entries(PACKETS) as [keyof PacketMeans, string][];
  const can = each.filter(([means]) => packets[means] === true).map(([, says]) => says);
  const cannot = each.filter(([means]) => packets[means] !== true);
  const able = works('faults', 'docker-packets', `containers support ${can.join(', ')}`);
  const unable = cannot.map(([means, says]) => {
    const mend = 'Load the kernel module on the Docker host, if its kernel provides it.';
    return fails(
      'faults',
      `docker-${means}`,
      `${says} unavailable in containers: ${packets[means]}`,
      mend,
    );
  });
  return can.length === 0 ? unable : [able, ...unable];
}

function remains({ id, name, objects }: Found): Finding {
  const says = `${objects.length} Docker objects left behind by cluster ${name}, whose supervisor has exited`;
  return fails('clusters', `left-${id}`, says, `hermes cluster down --name ${name}`);
}

function images(tags: readonly string[]): Finding {
  const says = `${tags.length} ${tags.length === 1 ? 'image' : 'images'} from older versions of hermes`;
  return fails('programs', 'docker-images', says, `Remove them with: docker rmi ${tags.join(' ')}`);
}
