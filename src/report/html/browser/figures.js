// Describes the bar under the pointer or focus, and scrolls wide figures.
document.documentElement.classList.add('scripted');

for (const out of document.querySelectorAll('.detail')) {
  const root = /** @type {HTMLElement} */ (out.closest('.case') || out.closest('section'));
  /** @param {Event} event */
  const describe = (event) => {
    const found = event.target instanceof Element && event.target.closest('g,rect,line,text');
    const owner = found && (found.querySelector(':scope > title') ? found : found.closest('g'));
    const title = owner && owner.querySelector(':scope > title');
    if (!title) return;
    const op = owner.getAttribute('data-op');
    const atStep = op && root.querySelector('.steps > .on [data-op="' + op + '"]');
    out.textContent =
      title.textContent +
      (atStep instanceof HTMLElement
        ? ' At this step: ' + atStep.innerText.replace(/\s+/g, ' ') + '.'
        : '');
  };
  root.addEventListener('pointerover', describe);
  root.addEventListener('focusin', describe);
}

// If the window does not fit, scroll to the operation that cannot be linearized.
for (const bar of document.querySelectorAll('.op.marked rect')) {
  const svg = /** @type {SVGSVGElement | null} */ (bar.closest('svg.window'));
  const box = svg && svg.parentElement;
  if (!box || box.scrollWidth <= box.clientWidth) continue;
  const scale = box.scrollWidth / svg.viewBox.baseVal.width;
  box.scrollLeft =
    (Number(bar.getAttribute('x')) + Number(bar.getAttribute('width')) / 2) * scale -
    box.clientWidth / 2;
}

// Keep the row labels visible while scrolling horizontally.
for (const box of document.querySelectorAll('figure .wide')) {
  const svg = /** @type {SVGSVGElement} */ (box.querySelector('svg'));
  const names = box.querySelectorAll('text.node');
  if (names.length === 0) continue;
  const { width, height } = svg.viewBox.baseVal;
  // The labels are drawn last and on a background, so that the bars pass below them.
  const column = document.createElementNS('http://www.w3.org/2000/svg', 'g');
  const right = Number(names[0]?.getAttribute('x')) + 4;
  column.innerHTML = `<rect class="page label" width="${right}" height="${height}"/>`;
  const background = /** @type {SVGElement} */ (column.firstElementChild);
  column.append(...names);
  svg.append(column);
  const title = svg.querySelector('text.label[text-anchor=middle]:not([transform])');
  svg.append(title ?? '');
  const keep = () => {
    const scale = width / svg.clientWidth;
    column.setAttribute('transform', 'translate(' + box.scrollLeft * scale + ' 0)');
    background.style.display = box.scrollLeft > 0 ? '' : 'none';
    if (box.scrollWidth > box.clientWidth)
      title?.setAttribute('x', String((box.scrollLeft + box.clientWidth / 2) * scale));
  };
  box.addEventListener('scroll', keep);
  keep();
}
