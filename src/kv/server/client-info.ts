/**
 * The `INFO` command, for users and for clients that check certain Redis fields at startup. Most clients read all
 * sections as one table, so field names are unique across sections.
 */
import { nodeName } from '../../base/node-name.ts';
import type { NodeStatus } from '../../base/operation.ts';
import type { ReplicaStatus } from './status.ts';

/** The sections of `INFO`, in order. */
export type InfoSections = Readonly<Record<string, Readonly<Record<string, string | number>>>>;

/** The Redis version that the replica reports, from which clients infer the available features. */
export const REDIS_VERSION = '7.2.0';

export function infoSections(
  status: ReplicaStatus,
  port: number | undefined,
  isLoading: boolean,
): InfoSections {
  const { counters } = status;
  const uptimeS = Math.floor(status.uptimeMs / 1000);
  const cpu = process.cpuUsage();
  const keys = keyCount(status);
  return {
    server: {
      redis_version: REDIS_VERSION,
      server_name: 'hermes',
      hermes_version: status.version,
      redis_mode: 'standalone',
      os: `${process.platform} ${process.arch}`,
      arch_bits: 64,
      process_id: status.pid,
      tcp_port: port ?? 0,
      server_time_usec: Date.now() * 1000,
      uptime_in_seconds: uptimeS,
      uptime_in_days: Math.floor(uptimeS / 86_400),
    },
    clients: { connected_clients: status.clients, blocked_clients: 0 },
    memory: {
      used_memory: status.usedMemoryBytes,
      used_memory_human: formatMemory(status.usedMemoryBytes),
      used_memory_rss: status.memoryBytes,
      maxmemory: status.maxMemoryBytes,
      maxmemory_human: formatMemory(status.maxMemoryBytes),
      maxmemory_policy: 'noeviction',
    },
    persistence: {
      loading: Number(isLoading),
      async_loading: 0,
      rdb_bgsave_in_progress: 0,
      aof_enabled: 0,
    },
    stats: {
      total_connections_received: counters['connectionsAccepted'] ?? 0,
      total_commands_processed: counters['commandsAnswered'] ?? 0,
      expired_keys: 0,
      evicted_keys: 0,
    },
    replication: { role: 'master', connected_slaves: 0 },
    cpu: {
      used_cpu_sys: (cpu.system / 1e6).toFixed(6),
      used_cpu_user: (cpu.user / 1e6).toFixed(6),
    },
    cluster: { cluster_enabled: 0 },
    hermes: {
      node: status.name,
      incarnation: status.incarnation,
      protocol: status.protocol,
      state: status.state,
      member_role: status.role,
      epoch: status.epoch,
      members: status.members.map((ref) => nodeName(ref.id)).join(','),
      links_up: status.links.map((l) => l.peer).join(','),
      copying: (status.copying ?? []).map(nodeName).join(','),
      acceptors: (status.acceptors ?? []).map(nodeName).join(','),
      leader: typeof status.leader === 'number' ? nodeName(status.leader) : '',
      lease_left_us: status.leaseLeftUs ?? 'unlimited',
      loop_delay_ms: status.loopDelayMs,
      ...Object.fromEntries(Object.entries(status.keys).map(([k, n]) => [`keys_${k}`, n])),
      keys_deleted: (status.keys['all'] ?? keys) - keys,
      ...counters,
    },
    keyspace: keys === 0 ? {} : { db0: `keys=${keys},expires=0,avg_ttl=0` },
  };
}

function formatMemory(bytes: number): string {
  return bytes === 0 ? '0B' : `${(bytes / 1024 / 1024).toFixed(2)}M`;
}

/** Formats the requested `INFO` sections, matched case-insensitively, or all sections if none is named. */
export function infoText(sections: InfoSections, wanted: readonly string[]): string {
  const names = new Set(wanted.map((name) => name.toLowerCase()));
  const showsAll =
    names.size === 0 || ['all', 'default', 'everything'].some((name) => names.has(name));
  return Object.entries(sections)
    .filter(([name]) => showsAll || names.has(name))
    .map(([name, fields]) => {
      const lines = Object.entries(fields).map(([field, value]) => `${field}:${value}\r\n`);
      const title = name === 'cpu' ? 'CPU' : `${name[0]?.toUpperCase()}${name.slice(1)}`;
      return `# ${title}\r\n${lines.join('')}`;
    })
    .join('\r\n');
}

/**
 * Returns the number of keys that have a value. Deleted keys are included if the protocol does not distinguish them.
 */
export function keyCount({ keys }: NodeStatus): number {
  return keys['present'] ?? keys['all'] ?? Object.values(keys).reduce((sum, n) => sum + n, 0);
}
