/** Draws the nodes, the links between them, and the messages, which are animated at the display's frame rate. */
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { truncate } from '../../../base/truncate.ts';
import type { NodeName } from '../../../base/operation.ts';
import type { Flight, Frame, NodeView } from '../../../kv/scene/frames.ts';
import { type Layout, type Point, messagePosition, layOutNodes } from './layout.ts';
import type { Play } from './use-playback.ts';

/** The selected node or message, if any. */
export type SceneSelection = { readonly node: NodeName } | { readonly message: string } | undefined;

interface DrawingProps {
  readonly play: Play;
  readonly chosen: SceneSelection;
  onChoose(chosen: SceneSelection): void;
}

export function SceneDrawing({ play, chosen, onChoose }: DrawingProps) {
  const boxRef = useRef<HTMLDivElement>(null);
  const width = useWidth(boxRef);
  const frame = play.stage.frames[play.at] as Frame;
  const names = frame.nodes.map(({ name }) => name);
  const layout = layOutNodes(names, width);
  const node = chosen !== undefined && 'node' in chosen ? chosen.node : undefined;
  return (
    <div ref={boxRef} class="stage">
      <svg
        width={layout.width}
        height={layout.height}
        role="group"
        aria-label="The cluster. Select a node to act on it."
      >
        <Links layout={layout} names={names} frame={frame} play={play} />
        <Messages play={play} frame={frame} layout={layout} onChoose={onChoose} />
        {frame.nodes.map((view) => (
          <Node
            key={view.name}
            view={view}
            at={layout.nodes.get(view.name) as Point}
            radius={layout.radius}
            isChosen={view.name === node}
            onChoose={() => onChoose(view.name === node ? undefined : { node: view.name })}
          />
        ))}
      </svg>
    </div>
  );
}

function useWidth(boxRef: { readonly current: HTMLDivElement | null }): number {
  const [width, setWidth] = useState(680);
  useLayoutEffect(() => {
    const box = boxRef.current;
    if (box === null) return undefined;
    const observer = new ResizeObserver(() => setWidth(Math.max(300, box.clientWidth)));
    setWidth(Math.max(300, box.clientWidth));
    observer.observe(box);
    return () => observer.disconnect();
  }, [boxRef]);
  return width;
}

interface LinksProps {
  readonly layout: Layout;
  readonly names: readonly NodeName[];
  readonly frame: Frame;
  readonly play: Play;
}

/** Draws the links. Clicking one cuts or heals it; keyboard users do that from a node's panel. */
function Links({ layout, names, frame, play }: LinksProps) {
  const pairs = names.flatMap((a, i) => names.slice(i + 1).map((b) => [a, b] as const));
  return (
    <g aria-hidden="true">
      {pairs.map(([a, b]) => {
        const from = layout.nodes.get(a) as Point;
        const to = layout.nodes.get(b) as Point;
        const line = { x1: from.x, y1: from.y, x2: to.x, y2: to.y };
        const isCut = frame.cuts.has(`${a} ${b}`);
        const node = names.indexOf(a);
        const other = names.indexOf(b);
        return (
          <g
            key={`${a} ${b}`}
            class={isCut ? 'link cut' : 'link'}
            onClick={() => play.perform({ do: isCut ? 'heal' : 'cut', node, other })}
          >
            <title>{isCut ? `Heal ${a}–${b}` : `Cut ${a}–${b}`}</title>
            <line class="hit" {...line} />
            <line {...line} />
          </g>
        );
      })}
    </g>
  );
}

interface MessagesProps {
  readonly play: Play;
  readonly frame: Frame;
  readonly layout: Layout;
  onChoose(chosen: SceneSelection): void;
}

function Messages({ play, frame, layout, onChoose }: MessagesProps) {
  const groupRef = useRef<SVGGElement>(null);
  const inFlight = frame.flights.filter(({ ended }) => ended === undefined || ended > play.at);
  const now = { play, inFlight, layout };
  const nowRef = useRef(now);
  useLayoutEffect(() => {
    nowRef.current = now;
    positionMessages(groupRef.current, now, play.move(0));
  });
  useEffect(() => {
    let last = performance.now();
    let request = 0;
    const draw = (time: number): void => {
      const seconds = Math.max(0, Math.min(0.25, (time - last) / 1000));
      last = time;
      positionMessages(groupRef.current, nowRef.current, nowRef.current.play.move(seconds));
      request = requestAnimationFrame(draw);
    };
    request = requestAnimationFrame(draw);
    return () => cancelAnimationFrame(request);
  }, []);
  const { anomaly } = play.stage;
  const violationFrames =
    anomaly !== undefined && play.at >= anomaly.frame ? anomaly.frames : undefined;
  return (
    <g ref={groupRef} class={inFlight.length > MAX_LABELLED ? 'many' : ''} aria-hidden="true">
      {inFlight.map((flight) => (
        <Message
          key={flight.id}
          flight={flight}
          isInViolation={violationFrames?.has(flight.sent) === true}
          onChoose={() => onChoose({ message: flight.id })}
        />
      ))}
    </g>
  );
}

/** Moves the message elements to their current positions. */
function positionMessages(
  group: SVGGElement | null,
  { inFlight, layout }: { readonly inFlight: readonly Flight[]; readonly layout: Layout },
  position: number,
): void {
  for (const [i, element] of [...(group?.children ?? [])].entries()) {
    const flight = inFlight[i];
    if (flight === undefined) continue;
    const { x, y } = messagePosition(flight, layout, position);
    element.setAttribute('transform', `translate(${x.toFixed(1)} ${y.toFixed(1)})`);
  }
}

/** Above this many messages, labels appear only on hover. */
const MAX_LABELLED = 14;

interface MessageProps {
  readonly flight: Flight;
  /** Whether the message was sent in a step that is part of the violation. */
  readonly isInViolation: boolean;
  onChoose(): void;
}

function Message({ flight, isInViolation, onChoose }: MessageProps) {
  const { kind, text, from, to, lost } = flight;
  return (
    <g class={`message ${lost ? 'lost' : ''} ${isInViolation ? 'matters' : ''}`} onClick={onChoose}>
      <title>{`${kind} ${text} from ${from} to ${to}`}</title>
      <circle r="6" />
      <text y="-9" text-anchor="middle">
        {kind}
      </text>
    </g>
  );
}

interface NodeProps {
  readonly view: NodeView;
  readonly at: Point;
  readonly radius: number;
  readonly isChosen: boolean;
  onChoose(): void;
}

function Node({ view, at, radius, isChosen, onChoose }: NodeProps) {
  const { name, up, key, role, client } = view;
  const state = key === undefined ? '' : `${key.state} ${key.ts}`;
  const words = [name, up ? role : 'is down', key && `holds ${key.value ?? 'nothing'}`, state];
  const clientLabel =
    client &&
    `${truncate(client.request, MAX_LABEL_LENGTH)}${client.response === undefined ? ' …' : ` → ${truncate(client.response, MAX_LABEL_LENGTH)}`}`;
  return (
    <g
      class={`node ${up ? '' : 'down'} ${isChosen ? 'chosen' : ''} state-${key?.state ?? 'none'}`}
      transform={`translate(${at.x.toFixed(1)} ${at.y.toFixed(1)})`}
      role="button"
      tabindex={0}
      aria-pressed={isChosen}
      aria-label={words.filter(Boolean).join(', ')}
      onClick={onChoose}
      onKeyDown={(event) => {
        if (event.key !== 'Enter' && event.key !== ' ') return;
        event.preventDefault();
        event.stopPropagation();
        onChoose();
      }}
    >
      <circle r={radius} />
      <text class="of" y={-radius * 0.42} text-anchor="middle">
        {name}
      </text>
      <text class="value" y="6" text-anchor="middle">
        {up ? key && (key.value ?? '–') : '✝'}
      </text>
      <text class="ts" y={radius * 0.55} text-anchor="middle">
        {up ? state : 'down'}
      </text>
      <text
        class={client?.response === undefined ? 'client open' : 'client'}
        y={-radius - 7}
        text-anchor="middle"
      >
        {up && clientLabel}
      </text>
      <Log view={view} y={radius + 6} />
    </g>
  );
}

/** The number of characters that fit above a node. */
const MAX_LABEL_LENGTH = 16;

/** Draws the last log entries with their terms. Committed entries are filled. */
function Log({ view, y }: { readonly view: NodeView; readonly y: number }) {
  const entries = parseLog(view.lines);
  const width = 15;
  const left = (-entries.length * width) / 2;
  return (
    <g class="log">
      {entries.map(({ index, term, committed }, i) => (
        <g key={index} transform={`translate(${left + i * width} ${y})`}>
          <rect width={width - 2} height="13" class={committed ? 'committed' : ''} />
          <text x={(width - 2) / 2} y="10" text-anchor="middle">
            {term}
          </text>
        </g>
      ))}
      {entries.length === 0 && (
        <text class="ts" y={y + 9} text-anchor="middle">
          {view.role}
        </text>
      )}
    </g>
  );
}

/** An entry in a node's log, parsed from its status lines. */
interface LogEntry {
  readonly index: number;
  readonly term: string;
  readonly committed: boolean;
}

/** The number of most recent entries that are drawn. */
const MAX_LOG_ENTRIES = 6;

/** Returns the last entries of a node's log, or none if the protocol has no log. */
function parseLog(lines: ReadonlyMap<string, string>): LogEntry[] {
  const committed = Number(lines.get('committed') ?? 0);
  const entries = [...lines].flatMap(([name, text]): LogEntry[] => {
    const index = Number(/^log (\d+)$/.exec(name)?.[1] ?? Number.NaN);
    return Number.isNaN(index)
      ? []
      : [{ index, term: text.split(' ')[0] ?? '', committed: index <= committed }];
  });
  return entries.slice(-MAX_LOG_ENTRIES);
}
