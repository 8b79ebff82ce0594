// Steps through a linearization.
for (const walk of document.querySelectorAll('.walk')) enableStepping(walk);

/** @param {Element} walk */
function enableStepping(walk) {
  const steps = /** @type {HTMLElement[]} */ ([...walk.querySelectorAll('.steps > li')]);
  const range = /** @type {HTMLInputElement} */ (walk.querySelector('input'));
  const count = /** @type {HTMLElement} */ (walk.querySelector('.step-count'));
  const svg = /** @type {SVGSVGElement} */ (walk.closest('.case')?.querySelector('svg.window'));
  const now = /** @type {SVGElement} */ (svg.querySelector('.now'));
  const first = /** @type {HTMLOListElement} */ (walk.querySelector('.steps')).start;
  const splitIds = (text = '') => (text === '' ? [] : text.split(' '));
  /** @param {number} at */
  function show(at) {
    steps.forEach((step, i) => step.classList.toggle('on', i === at));
    range.value = String(at);
    const { x, running } = /** @type {HTMLElement} */ (steps[at]).dataset;
    count.textContent = 'step ' + (first + at) + ' of ' + (first + steps.length - 1);
    range.setAttribute('aria-valuetext', count.textContent);
    const done = new Set(steps.slice(0, at + 1).map((step) => step.dataset.answered));
    const later = new Set(
      steps.flatMap((step) => [step.dataset.answered, ...splitIds(step.dataset.running)]),
    );
    for (const bar of svg.querySelectorAll('[data-op]')) {
      const op = bar.getAttribute('data-op') ?? '';
      const open = splitIds(running).includes(op);
      bar.classList.toggle('running', open);
      bar.classList.toggle('later', later.has(op) && !open && !done.has(op));
    }
    now.setAttribute('visibility', x === '' ? 'hidden' : 'visible');
    now.setAttribute('x1', x || '0');
    now.setAttribute('x2', x || '0');
  }
  /** @param {number} by */
  const move = (by) => show(Math.min(steps.length - 1, Math.max(0, Number(range.value) + by)));
  range.addEventListener('input', () => move(0));
  for (const button of walk.querySelectorAll('button'))
    button.addEventListener('click', () => move(Number(button.dataset.by)));
  show(steps.length - 1);
}
