/** Plans the cluster: its nodes, their options, and the flags that select it. */
import { resolve } from 'node:path';
import { given } from '../../base/given.ts';
import { MAX_NODES, nodeId, nodeName } from '../../base/node-name.ts';
import type { NodeName } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import type { InjectableBug } from './subject.ts';
import { isUrl } from '../../cluster/target/address.ts';
import { toStoredFlags } from '../../cluster/target/url-target.ts';
import type { Plan } from './plan.ts';
import { requireInteger } from './plan-numbers.ts';
import type { PlanRequest } from './plan-request.ts';

const DEFAULT_NODES = 5;

export function planNodes(requested: PlanRequest['nodes']): readonly NodeName[] {
  if (requested === undefined || typeof requested === 'number') {
    const count = requireInteger('--nodes', requested ?? DEFAULT_NODES, 1, MAX_NODES);
    return Array.from({ length: count }, (_, id) => nodeName(id));
  }
  const ids = requested.map((name) => nodeId(name));
  if (new Set(requested).size !== requested.length || ids.some((id, i) => id !== i)) {
    throw new UserError(
      `Invalid --nodes "${requested.join(',')}": expected n1, n2, … without gaps.`,
      'You can also give a count: --nodes 5.',
    );
  }
  return requested;
}

export function planOptions(
  texts: readonly string[],
  bugs: readonly InjectableBug[],
  validNames: readonly string[],
): Plan['options'] {
  const values: Record<string, boolean | number> = Object.assign(
    {},
    ...bugs.map(({ options }) => options ?? {}),
  );
  for (const part of texts.flatMap((text) => text.split(','))) {
    const [, name = '', value = 'on'] = /^([^=]*)(?:=(.*))?$/s.exec(part.trim()) ?? [];
    if (!validNames.includes(name)) {
      throw new UserError(
        `--option ${part.trim()}: unknown option.`,
        `Options: ${validNames.join(', ') || 'none for this system'}.`,
      );
    }
    values[name] = parseOptionValue(name, value);
  }
  return values;
}

function parseOptionValue(name: string, text: string): boolean | number {
  if (/^\d+$/.test(text)) return Number(text);
  if (/^(on|true)$/i.test(text)) return true;
  if (/^(off|false)$/i.test(text)) return false;
  throw new UserError(`--option ${name}=${text}: the value must be on, off or a whole number.`);
}

/** Returns the flags that a replay needs to start the same Compose project and to use the same URL. */
export function planFlags(request: PlanRequest): Plan['flags'] {
  const { address, compose, profiles, setup, allowOutbound, aim, spare, dockerHost } = request;
  const { kubernetes, context, namespace, selector, agentImage } = request;
  if (compose === undefined && context === undefined && !isUrl(address)) return undefined;
  return {
    ...(isUrl(address) ? toStoredFlags({ ...request, address }) : { address }),
    ...given({
      compose: compose?.map((file) => resolve(file)),
      kubernetes: kubernetes?.map((file) => (file === '-' ? file : resolve(file))),
      context,
      namespace,
      selector,
      agentImage,
      profiles,
      setup,
      allowOutbound,
      aim,
      spare,
      dockerHost,
    }),
  };
}
