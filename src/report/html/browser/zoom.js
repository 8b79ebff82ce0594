// Zooms and pans the time chart. Coordinates are in SVG units.
const NS = 'http://www.w3.org/2000/svg';

for (const svg of document.querySelectorAll('svg')) if (svg.matches('.zoomable')) enableZoom(svg);

/**
 * @param {Element} element
 * @param {string} name
 */
function readNumber(element, name) {
  return Number(element.getAttribute(name));
}

/**
 * @param {Element} element
 * @param {Record<string, string | number>} attributes
 */
function setAttributes(element, attributes) {
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, String(value));
}

/** @param {SVGSVGElement} svg */
function enableZoom(svg) {
  const left = Number(svg.dataset.left);
  const right = Number(svg.dataset.right);
  const top = Number(svg.dataset.top);
  const bottom = Number(svg.dataset.bottom);
  const end = Number(svg.dataset.end);
  const width = right - left;
  /** @type {[number, number]} */
  let view = [0, end];
  /** @type {{ e: Element, tag: string, timed: boolean, x: number, w: number, d: string }[]} */
  const moved = [];
  for (const e of svg.querySelectorAll('rect,line,text,path')) {
    if (e.closest('clipPath') || e.classList.contains('label')) continue;
    const tag = e.tagName;
    if (tag === 'line' && e.getAttribute('y1') === e.getAttribute('y2')) continue;
    if (tag === 'text' && readNumber(e, 'x') < left) continue;
    if (tag === 'path' && !e.classList.contains('dots')) e.setAttribute('clip-path', 'url(#plot)');
    const timed = e.classList.contains('tick') || (e.classList.contains('grid') && tag === 'line');
    moved.push({
      e,
      tag,
      timed,
      x: readNumber(e, tag === 'line' ? 'x1' : 'x'),
      w: readNumber(e, 'width'),
      d: e.getAttribute('d') ?? '',
    });
  }
  /** @type {{ columns: number, rows: number, size: number, base: number, marks: Record<string, string>, cells: Record<string, number[]> }} */
  const latencies = JSON.parse(svg.querySelector('.latencies')?.textContent ?? '');
  const axis = document.createElementNS(NS, 'g');
  svg.prepend(axis);
  const brush = document.createElementNS(NS, 'rect');
  brush.setAttribute('class', 'brush');
  svg.append(brush);
  /**
   * @param {Element} e
   * @param {boolean} on
   */
  const setVisible = (e, on) => e.setAttribute('visibility', on ? 'visible' : 'hidden');
  const cursor = document.createElementNS(NS, 'line');
  setAttributes(cursor, { class: 'now cursor', y1: top, y2: bottom, visibility: 'hidden' });
  svg.append(cursor);
  // The chart draws what follows the workload, such as the final reads, at its right edge.
  document.addEventListener('chart-mark', (event) => {
    const time = Math.min(/** @type {CustomEvent} */ (event).detail, end);
    const isInView = time >= view[0] && time <= view[1];
    setVisible(cursor, isInView);
    const x = left + ((time - view[0]) / (view[1] - view[0])) * width;
    if (isInView) setAttributes(cursor, { x1: x, x2: x });
  });
  document.addEventListener('chart-reset', () => show(0, end));

  /**
   * @param {number} from
   * @param {number} to
   */
  function show(from, to) {
    const span = Math.min(end, Math.max(to - from, end / 1000));
    const start = Math.min(Math.max(0, from), end - span);
    view = [start, start + span];
    const k = end / span;
    const shift = (start / end) * width;
    /** @param {number} x */
    const at = (x) => left + (x - left - shift) * k;
    const whole = k < 1.0001;
    svg.classList.toggle('zoomed', !whole);
    for (const { e, tag, timed, x, w, d } of moved) {
      if (timed) {
        setVisible(e, whole);
        continue;
      }
      if (tag === 'path') {
        const isDots = e.classList.contains('dots');
        e.setAttribute(
          'd',
          whole ? d : isDots ? drawDots(e.classList[1] ?? '', at) : moveSteps(d, at),
        );
      } else if (tag === 'rect') {
        const [from, to] = whole ? [x, x + w] : placeSpan(e, x, w, at);
        setVisible(e, to >= left && from <= right);
        const a = Math.max(left, from);
        setAttributes(e, { x: a, width: Math.max(0, Math.min(right, to) - a) });
      } else {
        const to = e.classList.contains('name')
          ? Math.max(left, at(x))
          : e.classList.contains('own')
            ? at(x - 2) + 2
            : at(x);
        setVisible(e, to >= left && to <= right);
        setAttributes(e, tag === 'line' ? { x1: to, x2: to } : { x: to });
      }
    }
    for (const g of svg.querySelectorAll('g.fault')) {
      const bar = g.querySelector('rect');
      const name = g.querySelector('text');
      if (!bar || !name) continue;
      setVisible(name, bar.getAttribute('visibility') !== 'hidden');
      const space = Math.min(right, at(readNumber(g, 'data-limit'))) - readNumber(name, 'x');
      /** @type {[label: string, width: number][]} */
      const labels = JSON.parse(g.querySelector('metadata')?.textContent ?? '[]');
      name.textContent = labels.find(([, needed]) => needed <= space)?.[0] ?? '';
    }
    axis.replaceChildren();
    if (!whole) drawAxis(at, start, span);
    document.dispatchEvent(
      new CustomEvent('chart-zoom', {
        detail: whole ? null : [view[0], view[1] > end * 0.9999 ? Infinity : view[1]],
      }),
    );
  }

  /**
   * Returns the ends of a rectangle at the current scale. Its margin, its minimum width and the gap before the next fault do not
   * grow, or they would misstate a duration.
   * @param {Element} e
   * @param {number} x
   * @param {number} w
   * @param {(x: number) => number} at
   * @returns {[number, number]}
   */
  function placeSpan(e, x, w, at) {
    const margin = readNumber(e, 'data-margin');
    const from = at(x + margin) - margin;
    const to = at(e.hasAttribute('data-to') ? readNumber(e, 'data-to') : x + w - margin) + margin;
    const limit = at(Number(e.parentElement?.dataset.limit ?? Infinity)) - 1;
    return [from, Math.max(Math.min(to, limit), from + Math.min(w, 2))];
  }

  /**
   * Returns a step line at the current scale.
   * @param {string} d
   * @param {(x: number) => number} at
   */
  function moveSteps(d, at) {
    return d.replaceAll(/([MH])([\d.]+)/g, (_, command, x) => command + at(Number(x)).toFixed(1));
  }

  /**
   * @param {string} outcome
   * @param {(x: number) => number} at
   */
  function drawDots(outcome, at) {
    const { columns, rows, size, base, marks, cells } = latencies;
    const dots = new Set();
    for (const cell of cells[outcome] ?? []) {
      const x = Math.round(at(left + ((Math.floor(cell / rows) + 0.5) / columns) * width));
      if (x >= left && x <= right)
        dots.add(`M${x} ${base - (cell % rows) * size - 1}${marks[outcome]}`);
    }
    return [...dots].join('');
  }

  /**
   * @param {(x: number) => number} at
   * @param {number} start
   * @param {number} span
   */
  function drawAxis(at, start, span) {
    const rough = span / 8;
    const power = 10 ** Math.floor(Math.log10(rough));
    const step = ([1, 2, 5].find((d) => d * power >= rough) || 10) * power;
    const digits = Math.max(0, -Math.floor(Math.log10(step)));
    for (let s = Math.ceil(start / step) * step; s <= start + span + 1e-9; s += step) {
      const x = at(left + (s / end) * width);
      const line = document.createElementNS(NS, 'line');
      setAttributes(line, { class: 'grid', x1: x, x2: x, y1: top, y2: bottom });
      const text = document.createElementNS(NS, 'text');
      setAttributes(text, { class: 'tick', x: x, y: bottom + 16, 'text-anchor': 'middle' });
      text.textContent = s.toFixed(digits);
      axis.append(line, text);
    }
  }

  /** @param {number} by */
  const zoom = (by) => {
    const middle = (view[0] + view[1]) / 2;
    const half = (view[1] - view[0]) / 2 / by;
    show(middle - half, middle + half);
  };
  /** @param {number} by */
  const pan = (by) => {
    const d = (view[1] - view[0]) * by;
    const start = Math.min(Math.max(0, view[0] + d), end - (view[1] - view[0]));
    show(start, start + view[1] - view[0]);
  };
  /** @type {Record<string, () => void>} */
  const keys = {
    '+': () => zoom(2),
    '=': () => zoom(2),
    '-': () => zoom(0.5),
    ArrowLeft: () => pan(-0.25),
    ArrowRight: () => pan(0.25),
    0: () => show(0, end),
    Escape: () => show(0, end),
  };
  svg.addEventListener('keydown', (event) => {
    const act = keys[event.key];
    if (!act || event.ctrlKey || event.metaKey || event.altKey) return;
    event.preventDefault();
    act();
  });
  const tools = svg.closest('section')?.querySelector('.tools');
  for (const button of tools ? tools.querySelectorAll('button') : [])
    button.addEventListener('click', () => keys[button.dataset.key ?? '']?.());

  /** @type {(event: PointerEvent) => [x: number, time: number]} */
  const timeAt = (event) => {
    const box = svg.getBoundingClientRect();
    const x = ((event.clientX - box.left) / box.width) * svg.viewBox.baseVal.width;
    return [
      Math.min(right, Math.max(left, x)),
      view[0] + ((Math.min(right, Math.max(left, x)) - left) / width) * (view[1] - view[0]),
    ];
  };
  /** @type {[x: number, time: number] | undefined} */
  let from;
  svg.addEventListener('pointerdown', (event) => {
    if (event.button === 0 && event.pointerType !== 'touch') from = timeAt(event);
  });
  svg.addEventListener('pointermove', (event) => {
    if (!from) return;
    const [x] = timeAt(event);
    setAttributes(brush, {
      x: Math.min(x, from[0]),
      width: Math.abs(x - from[0]),
      y: top,
      height: bottom - top,
    });
  });
  addEventListener('pointerup', (event) => {
    if (!from) return;
    const [x, time] = timeAt(event);
    const begun = from;
    from = undefined;
    brush.setAttribute('width', '0');
    if (Math.abs(x - begun[0]) > 4) show(Math.min(time, begun[1]), Math.max(time, begun[1]));
  });
  svg.addEventListener('dblclick', () => show(0, end));
}
