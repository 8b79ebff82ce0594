/** Relays the connections of processes, by replacing the local addresses in their variables with its own. */
import type { Socket } from 'node:net';
import { basename, join } from 'node:path';
import { joinList } from '../../../base/format.ts';
import type { NodeName } from '../../../base/operation.ts';
import type { PreparedCluster } from '../../../cluster/runtime.ts';
import { clusterDir } from '../../../cluster/state/state-directory.ts';
import type { Target } from '../../../cluster/target.ts';
import type { NodeInfo } from '../../../cluster/target/node-info.ts';
import { getSpec, withSpec } from '../../../cluster/target/target-spec.ts';
import { readEnvFiles } from '../../test-file/processes/env-files.ts';
import type { Instance } from '../../test-file/processes/instances.ts';
import { createProgram, getMarker } from '../../test-file/processes/program.ts';
import {
  type Endpoint,
  formatEndpoint,
  listExempt,
  listMentions,
  type Mention,
  omitAmbiguous,
  replaceEndpoints,
  type Variables,
} from './addresses.ts';
import type { Adjustments, Stage } from './adjustments.ts';
import { describeConnection, describeSqlite, isLocal } from './bypass.ts';
import { declineTls } from './decline-tls.ts';
import { type Candidate, leadsTo, listCandidates, mergeSources, type Sources } from './follow.ts';
import { Listeners, type Member } from './listeners.ts';
import { PasswordFiles, type Replacement } from './password-file.ts';
import { ProcessObserver } from './process-observer.ts';
import type { Bypass, Relay, RelayOptions } from './relay.ts';
import { isOnlyDatabase } from './shared-ports.ts';

export interface ProcessOptions {
  readonly instances: readonly Instance[];
  readonly directory: string;
  readonly spared: readonly NodeName[];
  readonly adjustments: Adjustments;
  /** Whether the test has a `setup` whose data no `teardown` removes. */
  readonly leavesSetupData: boolean;
  /** It aborts when the start is abandoned, which `restart` causes. */
  readonly signal: AbortSignal;
  readonly restart: (reason: string) => void;
}

interface Process extends Member, Sources {
  readonly candidates: readonly Candidate[];
  readonly requiresTls: boolean;
  readonly relayed: Mention[];
  rewritten?: Variables;
}

/** An application may connect only for the duration of a request, and the preflight sends few. */
const SAMPLE_MS = { search: 2, run: 1000 };
const REQUIRED_TLS = /ssl[ _-]?mode=(?:require|verify)/i;
const WITHDRAWN = 'the application did not work with its connections adjusted for the relay';
const EXEMPTION =
  'to have the others relayed, write the address that must not change into "command", with a fixed port';
const EARLIER_FAILURE = 'an earlier start failed, although its settings were the same';
const REPEATED_SETUP = '"setup" would have to run again, and the test has no "teardown"';

export class ProcessRelay implements Relay {
  readonly #options: RelayOptions & ProcessOptions;
  readonly #passwords = new PasswordFiles();
  #processes: readonly Process[] = [];
  #listeners: Listeners | undefined;
  #observer: ProcessObserver | undefined;
  #hasSetupData = false;
  /** The last start of a run fails without the relay too, which must then not be blamed. */
  #hasFailed = false;
  readonly #isRetry: boolean;

  constructor(options: RelayOptions & ProcessOptions) {
    this.#options = options;
    this.#isRetry = options.adjustments.stage === 'confirmation';
  }

  get obstacle(): string | undefined {
    if (this.#restored.length === 0) return undefined;
    return this.#hasFailed ? 'the start failed' : this.#describeRestored();
  }

  wrapTarget(base: Target): Target {
    const program: NonNullable<Target['program']> = (node, start) => {
      const original = (base.program as NonNullable<Target['program']>)(node, start);
      return { ...original, env: { ...original.env, ...this.#find(node.name)?.rewritten } };
    };
    // If the processes have connected by now, they can start again before the set-up has changed any data.
    const setup: NonNullable<Target['setup']> = async (nodes, signal) => {
      const hasCandidates = this.#processes.some(({ candidates }) => candidates.length > 0);
      if (hasCandidates) await this.#follow();
      this.#options.signal.throwIfAborted();
      this.#observer?.sampleEvery(SAMPLE_MS[hasCandidates || !this.#hasRoutes ? 'search' : 'run']);
      this.#hasSetupData = this.#options.leavesSetupData;
      if (this.#hasSetupData) this.#options.adjustments.addLastingSetup();
      await base.setup?.(nodes, signal);
    };
    return withSpec({ ...base, program, setup }, getSpec(base));
  }

  async open(cluster: PreparedCluster): Promise<boolean> {
    const { services, adjustments } = this.#options;
    const nodes = await cluster.listNodes();
    const relayed = nodes.filter(({ name }) => services.includes(name));
    const state = clusterDir((nodes[0] as NodeInfo).run);
    // A start is repeated if another program has taken one of its ports.
    this.close();
    this.#processes = nodes.map((node) => this.#describe(node));
    this.#observer = new ProcessObserver(
      new Map(relayed.map((node) => [node.name, getMarker(node)])),
    );
    this.#listeners = new Listeners(this.#processes, state, (...rest) => this.#accept(...rest));
    for (const each of ['control', 'none'].includes(adjustments.stage) ? [] : this.#processes)
      if (services.includes(each.name)) each.rewritten = await this.#rewrite(each, state);
    adjustments.beginStart({
      variables: this.#rewritten,
      exceedsPorts: this.#processes.some(usesSockets) || this.#describeInherited().length > 0,
    });
    return this.#hasRoutes;
  }

  async reviewStart(hasFailed: boolean): Promise<void> {
    const { adjustments, restart } = this.#options;
    if (!hasFailed) await this.#follow();
    // A server with peer authentication would take a process of another user for the user of hermes.
    const changesUser = this.#processes.some(
      (each) => usesSockets(each) && this.#observer?.hasOtherUser(each.name),
    );
    if (changesUser) {
      adjustments.keepOnlyPorts();
      restart('a process of another user cannot use the Unix sockets of the relay');
    } else if (adjustments.endStart(hasFailed))
      restart(explainRestart(adjustments.stage, joinList(adjustments.variables)));
    this.#hasFailed = hasFailed;
    this.#observer?.sampleEvery(SAMPLE_MS.run);
  }

  listNotes(): string[] {
    const { stage } = this.#options.adjustments;
    if (stage === 'none')
      return [`${this.#describeRestored()}, so nothing is relayed; ${EXEMPTION}`];
    if (stage === 'ports') {
      const cause = this.#restored.length > 0 ? this.#describeRestored() : WITHDRAWN;
      return [`${cause}, so only the ports in "env" are relayed, and TLS is passed through`];
    }
    return [...(this.#isRetry ? [EARLIER_FAILURE] : []), ...this.#describeInherited()];
  }

  listBypasses(): Bypass[] {
    const all = [
      ...this.#listDirect().flatMap((connection) => this.#describeBypass(...connection) ?? []),
      ...Array.from(this.#observer?.databases ?? [], ([path, name]) =>
        describeSqlite(this.#find(name)?.service ?? name, basename(path)),
      ),
    ];
    return [...new Map(all.map((each) => [each.problem, each])).values()];
  }

  close(): void {
    this.#listeners?.close();
    this.#passwords.close();
    this.#observer?.stop();
  }

  get #hasRoutes(): boolean {
    return this.#processes.some(({ relayed }) => relayed.length > 0);
  }

  get #rewritten(): string[] {
    const mentions = this.#processes.flatMap(({ relayed }) => relayed);
    return [...new Set(mentions.map(({ variable }) => variable))];
  }

  /** The variables that an earlier start has rewritten, and this one has not. */
  get #restored(): string[] {
    return this.#options.adjustments.variables.filter((each) => !this.#rewritten.includes(each));
  }

  #describeRestored(): string {
    return `the application started only with the original address in ${joinList(this.#restored)}`;
  }

  #describeInherited(): string[] {
    const notes = this.#processes.flatMap(({ service, relayed, env }) =>
      relayed
        .filter(({ variable }) => !(variable in env))
        .map(
          ({ variable, endpoint }) =>
            `${variable} from your environment was rewritten, so that ${service} reaches ${formatEndpoint(endpoint)} through the relay`,
        ),
    );
    return [...new Set(notes)];
  }

  #find(name: NodeName | undefined): Process | undefined {
    return this.#processes.find((each) => each.name === name);
  }

  #describe(node: NodeInfo): Process {
    const { instances, directory } = this.#options;
    const { name, service, command } = instances.find(
      (each) => each.name === node.name,
    ) as Instance;
    const { env = {} } = createProgram(instances, node, directory);
    const sources = {
      env,
      inherited: process.env as Variables,
      files: readEnvFiles(command, directory),
    };
    const settings = Object.entries(env).map((entry) => entry.join('='));
    return {
      ...sources,
      name,
      service,
      command,
      port: node.port,
      candidates: listCandidates(sources),
      requiresTls: settings.some((each) => REQUIRED_TLS.test(each)),
      relayed: [],
    };
  }

  /** Opens the listeners for a process, and returns the variables that lead to them. */
  async #rewrite(from: Process, state: string): Promise<Variables> {
    const { adjustments, directory } = this.#options;
    const ownPorts = this.#processes.map(({ port }) => port);
    const isFollowed = ({ variable }: Mention): boolean =>
      adjustments.follows(from.service, variable);
    const replacements = new Map<string, Replacement>();
    const replace = ({ endpoint }: Mention): string | undefined =>
      replacements.get(formatEndpoint(endpoint))?.[1];
    const merged = mergeSources(from);
    const env = omitAmbiguous(from.env, merged);
    const followed = from.candidates.filter((each) => !each.objection && isFollowed(each));
    const mentions = [...listMentions(env, ownPorts), ...followed];
    for (const mention of mentions) {
      const { endpoint } = mention;
      if ('path' in endpoint && adjustments.isWithdrawn) continue;
      const isShared = !isOnlyDatabase(endpoint, [...mentions, ...from.candidates], merged);
      const replacement =
        replace(mention) ?? (await this.#listeners?.open(from, endpoint, isShared));
      if (replacement === undefined) continue;
      replacements.set(formatEndpoint(endpoint), [endpoint, replacement]);
      from.relayed.push(mention);
    }
    return {
      ...replaceEndpoints(merged, [], (each) => (isFollowed(each) ? replace(each) : undefined)),
      ...replaceEndpoints(env, ownPorts, replace),
      ...this.#passwords.copy(
        merged,
        directory,
        [...replacements.values()],
        join(state, `${from.name}.pgpass`),
      ),
    };
  }

  #accept(clients: readonly Member[], to: string, client: Socket, server: Socket): void {
    const { adjustments, restart, onConnection } = this.#options;
    const candidates = clients.map(({ name }) => this.#find(name) as Process);
    const first = candidates[0] as Process;
    let owner = candidates.length === 1 ? first : undefined;
    const findOwner = (): Process =>
      (owner ??= this.#find(this.#observer?.findClient(client)) ?? first);
    const proceed = (): void =>
      onConnection(
        { from: (owner ?? first).name, to },
        client,
        server,
        owner ? undefined : () => findOwner().name,
      );
    const declinesTls = ({ service, requiresTls }: Process): boolean =>
      !requiresTls && adjustments.declinesTls(service, to);
    if (!candidates.some(declinesTls) || !declinesTls(findOwner())) return proceed();
    const { service } = findOwner();
    declineTls(client, server, proceed, (login) => {
      if (!this.#options.signal.aborted && adjustments.takeLogin(service, to, login))
        restart(`${service} could not log in to ${to} without TLS`);
    });
  }

  /** Starts again if a process has connected to an address that one of its variables can redirect. */
  async #follow(): Promise<void> {
    const { adjustments, restart } = this.#options;
    await this.#observer?.sample();
    const added = new Set<string>();
    for (const [from, seen] of this.#listDirect())
      for (const each of from.candidates.filter(({ endpoint }) => leadsTo(endpoint, seen)))
        if (!this.#findObjection(each) && adjustments.follow(from.service, each.variable))
          added.add(each.variable);
    if (added.size > 0) restart(`${joinList([...added])} can be relayed`);
  }

  #findObjection({ endpoint, objection }: Candidate): string | undefined {
    // A process of the test starts again without its data, but any other server keeps it.
    const isOwn = 'port' in endpoint && this.#processes.some(({ port }) => port === endpoint.port);
    return objection ?? (this.#hasSetupData && !isOwn ? REPEATED_SETUP : undefined);
  }

  #listDirect(): [Process, Endpoint][] {
    return [...(this.#observer?.connections.values() ?? [])]
      .filter(({ endpoint }) => this.#listeners?.has(endpoint) !== true)
      .map(({ from, endpoint }) => [this.#find(from) as Process, endpoint]);
  }

  #describeBypass(from: Process, endpoint: Endpoint): Bypass | undefined {
    const { service, relayed, candidates } = from;
    const { spared, adjustments } = this.#options;
    // The obstacle then explains every connection, and the usual remedies would be wrong.
    if (!this.#hasRoutes && this.obstacle !== undefined && isLocal(endpoint)) return undefined;
    const port = 'port' in endpoint && isLocal(endpoint) ? endpoint.port : undefined;
    const peer = this.#processes.find((each) => each.port === port);
    if (peer && (peer.service === service || spared.includes(peer.name))) return undefined;
    // Every process gets the ports of the others, which does not show that it reads them.
    const namesEndpoint = (each: Mention): boolean =>
      leadsTo(each.endpoint, endpoint) && !(peer && each.variable.endsWith('_PORT'));
    const skipped = candidates.find(
      (each) => namesEndpoint(each) && !relayed.some(({ variable }) => variable === each.variable),
    );
    const fallback = adjustments.isWithdrawn
      ? WITHDRAWN
      : 'the connection was seen only after the start';
    return describeConnection({
      service,
      endpoint,
      peer: peer?.name,
      skipped: skipped && { ...skipped, objection: this.#findObjection(skipped) ?? fallback },
      rewritten: relayed.find(namesEndpoint)?.variable,
      exempt: listExempt(mergeSources(from)).find(namesEndpoint)?.variable,
      keepsSockets: adjustments.isWithdrawn,
    });
  }
}

function explainRestart(next: Stage, variables: string): string {
  if (next === 'control') return `the start failed; the next one leaves ${variables} unchanged`;
  if (next === 'confirmation') return `the start worked; the next one rewrites ${variables} again`;
  return `the start failed again with ${variables} rewritten`;
}

function usesSockets({ relayed }: Process): boolean {
  return relayed.some(({ endpoint }) => 'path' in endpoint);
}
