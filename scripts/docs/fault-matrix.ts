/** Generates the table of faults by runtime, from the functions with which the runtimes report their capabilities. */
import { fromKeys } from '../../src/base/from-keys.ts';
import { computeCapabilities, type Support } from '../../src/cluster/capabilities.ts';
import { PACKET_FEATURES } from '../../src/cluster/netns/probe.ts';
import { FAULT_KINDS, type FaultKind, KINDS, shapeNames } from '../../src/nemesis/kinds.ts';
import { hermes } from '../../src/kv/protocols/hermes/hermes.ts';
import { simCapabilities } from '../../src/kv/sim/sim-system.ts';
import { replicaTarget } from '../../src/kv/target/replica.ts';
import etcd from '../../targets/etcd.ts';

type Capabilities = ReturnType<typeof computeCapabilities>;

/** What the probes find on a machine that has every optional feature. */
const PACKETS: Support = { packets: fromKeys(PACKET_FEATURES, () => true as const) };
const MACHINE: Support = { machine: { mount: true, files: true, clock: true } };

/** Returns the heading and the rows of the table. */
export function buildFaultMatrix(): [head: string[], rows: string[][]] {
  const columns = listCapabilities();
  // These kinds depend on `--upgrade-to` or a test file, and the page describes them below the table.
  const kinds = FAULT_KINDS.filter((kind) => !['upgrades', 'testFile'].includes(KINDS[kind].needs));
  const rows = kinds.map((kind) => [
    `\`${kind}\``,
    ...Object.values(columns).map((capabilities) => describeSupport(kind, capabilities)),
  ]);
  return [['Kind', ...Object.keys(columns)], rows];
}

function listCapabilities(): Record<string, Capabilities> {
  const store = replicaTarget({ protocol: hermes.name });
  const isolated = { ...PACKETS, ...MACHINE };
  return {
    'Store in `sim`': simCapabilities(hermes),
    'Store in `process`': computeCapabilities(store, 'proxy', MACHINE),
    'Store in `netns` or `docker`': computeCapabilities(store, 'proxy', isolated),
    'Target in `process`': computeCapabilities(etcd, 'direct', MACHINE),
    'Target in `netns` or `docker`, or Compose': computeCapabilities(etcd, 'direct', isolated),
    Kubernetes: computeCapabilities(etcd, 'direct', {
      ...PACKETS,
      hasControllers: true,
      limits: { member: 'the pods are fixed' },
    }),
  };
}

/** Returns a check mark, or the supported shapes if there are others. */
function describeSupport(kind: FaultKind, capabilities: Capabilities): string {
  if (capabilities[kind] !== true) return '';
  const shapes = shapeNames(kind);
  const supported = shapes.filter((shape) => typeof capabilities[`${kind}:${shape}`] !== 'string');
  if (supported.length === shapes.length) return '✓';
  return supported.map((shape) => `\`${shape}\``).join(', ');
}
