/**
 * Renders the longest linearizable prefix step by step: the possible states after each response, the orders that lead
 * to them, and the effect that each pending operation would have. The last step is the response that no order explains.
 * The page's script shows one step at a time and highlights its operations; without it, all steps are visible.
 */
import { plural } from '../../base/format.ts';
import type { AnomalyWalk } from '../../checkers/walk-anomaly.ts';
import type { NextEffect, WalkStep, Walk, WalkOrder } from '../../checkers/walk.ts';
import { type Html, html } from './html.ts';
import { formatResult, formatInvocation, type Operation } from './operations.ts';

/** The operations, keyed by the event index of their invocation. */
type OperationsByEvent = ReadonlyMap<number, Operation>;

/**
 * Renders the step-by-step view of the longest linearizable prefix. `all` holds the history's operations, and `x` maps
 * a time in nanoseconds to a position in the diagram.
 */
export function walkSection(
  walk: AnomalyWalk,
  all: readonly Operation[],
  x: (ns: number) => number,
): Html {
  const { steps, skipped } = walk;
  const operations = operationsIn(walk, all);
  const firstEvent = steps[0]?.event;
  return html`<div class="walk">
    <h3>Longest linearizable prefix</h3>
    <p class="soft">
      ${walk.through === 'key' ? 'Each entry is a response' : 'Each entry is a response from the evidence'},
      followed by the states that are possible after it.
      ${walk.through === 'evidence' && 'These operations observe no write by any other operation on the key.'}
      ${skipped > 0 && `The ${plural(skipped, 'earlier response')} can also be linearized.`} Hover
      over a bar to see its operation's effect at the current response.
    </p>
    <div class="tools">
      <button type="button" data-by="-1">← back</button
      ><input
        type="range"
        min="0"
        max="${steps.length}"
        value="${steps.length}"
        aria-label="Step through the longest linearizable prefix"
      /><button type="button" data-by="1">next →</button><span class="soft step-count"></span>
    </div>
    <ol class="steps" start="${firstEvent === undefined ? 0 : skipped}">
      ${steps.map((step, i) => stepItem(step, steps[i + 1]?.event ?? walk.stuck, operations, x))}
      ${lastItem(walk, operations, x)}
    </ol>
  </div>`;
}

function operationsIn({ steps, stuck, tried }: Walk, all: readonly Operation[]): OperationsByEvent {
  const allOrders = [...steps.flatMap((step) => step.ways), ...tried];
  const events = new Set([
    stuck,
    ...steps.flatMap(({ event, next }) => [
      ...(event === undefined ? [] : [event]),
      ...next.map((n) => n.event),
    ]),
    ...allOrders.flatMap(({ last, early }) => [...last, ...early]),
  ]);
  return new Map(
    all.filter(({ invoke }) => events.has(invoke.index)).map((o) => [o.invoke.index, o]),
  );
}

function stepItem(
  step: WalkStep,
  nextEvent: number,
  operations: OperationsByEvent,
  x: (ns: number) => number,
): Html {
  const { event, states, ways, next } = step;
  const at = (event === undefined ? operations.get(nextEvent)?.invoke : operations.get(event)?.end)
    ?.time;
  return html`<li
    data-x="${at === undefined ? '' : Math.round(10 * x(at)) / 10}"
    data-answered="${event ?? ''}"
    data-running="${next.map((n) => n.event).join(' ')}"
  >
    <p>
      ${event === undefined ? 'No operation has completed yet.' : html`${operationText(event, operations)} completed.`}
      The key ${states.length === 1 ? 'holds' : 'can hold'} ${formatAlternatives(states)}.
    </p>
    ${event !== undefined && renderOrders(ways, operations)}
    <ul class="running">
      ${next.map((effect) => html`<li data-op="${effect.event}">${operationText(effect.event, operations)} ${describeEffects(effect)}</li>`)}
    </ul>
  </li>`;
}

function lastItem(
  { steps, stuck, tried }: Walk,
  operations: OperationsByEvent,
  x: (ns: number) => number,
): Html {
  const at = operations.get(stuck)?.end?.time;
  const states = [...new Set(tried.map(({ state }) => state))];
  return html`<li
    class="stuck"
    data-x="${at === undefined ? '' : Math.round(10 * x(at)) / 10}"
    data-answered="${stuck}"
    data-running="${(steps.at(-1)?.next ?? []).flatMap(({ event }) => (event === stuck ? [] : [event])).join(' ')}"
  >
    <p>
      <span class="bad">✘</span> ${operationText(stuck, operations)} cannot be linearized: every
      order that explains the earlier responses leaves ${formatAlternatives(states)}.
    </p>
    <table>
      <thead>
        <tr>
          <th scope="col">possible preceding order</th>
          <th scope="col">the key holds</th>
          <th scope="col">then</th>
        </tr>
      </thead>
      <tbody>
        ${tried.map(
          (order) =>
            html`<tr data-op="${stuck}">
              <td>${formatOrder(order, operations)}</td>
              <td><code>${order.state}</code></td>
              <td>${operationText(stuck, operations)} <span class="bad">✘ impossible</span></td>
            </tr>`,
        )}
      </tbody>
    </table>
  </li>`;
}

function renderOrders(ways: readonly WalkOrder[], operations: OperationsByEvent): Html {
  return html`<ul class="orders">
    ${ways.map((order) => {
      const pendingOperations = order.early.map((event) => operationText(event, operations));
      return html`<li>
        ${formatOrder(order, operations)} →
        <code>${order.state}</code
        >${pendingOperations.length > 0 && html`<span class="soft"> (still pending: ${joinWithCommas(pendingOperations)})</span>`}
      </li>`;
    })}
  </ul>`;
}

/** Formats the last few operations of a candidate linearization. */
function formatOrder({ last, longer }: WalkOrder, operations: OperationsByEvent): Html {
  if (last.length === 0) return html`<span class="soft">nothing yet</span>`;
  return html`${longer && '… '}${last.map((event) => formatBriefly(event, operations)).join(', ')}`;
}

/**
 * Describes a pending operation's possible effects, such as `would change 4 to 5; is impossible while the key holds 9`.
 */
function describeEffects({ gives, never, done }: NextEffect): Html {
  const changes = gives.filter(([from, to]) => from !== to);
  const consistentStates = gives.filter(([from, to]) => from === to).map(([from]) => from);
  const parts: Html[] = [
    ...changes.map(([from, to]) => html`would change <code>${from}</code> to <code>${to}</code>`),
    ...(consistentStates.length > 0
      ? [html`<span class="good">is consistent with</span> ${formatAlternatives(consistentStates)}`]
      : []),
    ...(never.length > 0
      ? [
          html`<span class="bad">is impossible</span> while the key holds
            ${formatAlternatives(never)}`,
        ]
      : []),
    ...(done ? [html`has already taken effect in some orders`] : []),
  ];
  return html`<span class="soft">${parts.map((part, i) => html`${i > 0 && '; '}${part}`)}</span>`;
}

/**
 * Describes the possible states before and after an operation's response, for its tooltip. Returns undefined if the
 * step-by-step view does not include that response.
 */
export function describeStates(event: number, { steps, stuck, tried }: Walk): string | undefined {
  if (event === stuck) {
    const states = [...new Set(tried.map(({ state }) => state))];
    return `Every order of the other operations leaves ${states.join(' or ')}, so this result is impossible`;
  }
  const at = steps.findIndex((step) => step.event === event);
  const before = steps[at - 1];
  const after = steps[at];
  if (before === undefined || after === undefined) return undefined;
  return `The key could hold ${before.states.join(' or ')} before this response and ${after.states.join(' or ')} after it`;
}

function formatAlternatives(states: readonly string[]): Html {
  const shownStates = states.slice(0, 12);
  const omittedCount = states.length - shownStates.length;
  return html`${shownStates.map((state, i) => html`${i > 0 && (i === shownStates.length - 1 && omittedCount === 0 ? ' or ' : ', ')}<code>${state}</code>`)}${omittedCount > 0 && ` or one of ${omittedCount} more`}`;
}

function joinWithCommas(parts: readonly Html[]): Html {
  return html`${parts.map((part, i) => html`${i > 0 && ', '}${part}`)}`;
}

function operationText(event: number, operations: OperationsByEvent): Html {
  const operation = operations.get(event);
  if (operation === undefined) return html`event ${event}`;
  const { process } = operation.invoke;
  return html`<b>${formatInvocation(operation)} → ${formatResult(operation)}</b>
    <span class="soft">(process ${process}, event ${event})</span>`;
}

function formatBriefly(event: number, operations: OperationsByEvent): string {
  const operation = operations.get(event);
  if (operation === undefined) return `event ${event}`;
  const { end } = operation;
  return end?.type === 'ok' && operation.invoke.f !== 'write'
    ? `${formatInvocation(operation)} → ${formatResult(operation)}`
    : formatInvocation(operation);
}
