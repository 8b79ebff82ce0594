// Filters the logs. They share a time axis with the chart: zooming selects the rows, and the row under the pointer is
// marked in the chart.
for (const section of document.querySelectorAll('.logs')) enableFilter(section);

/** @param {Element} section */
function enableFilter(section) {
  const box = /** @type {HTMLElement} */ (section.querySelector('.lines'));
  const search = /** @type {HTMLInputElement} */ (section.querySelector('[type=search]'));
  const nodes = /** @type {HTMLInputElement[]} */ ([
    ...section.querySelectorAll('[type=checkbox]'),
  ]);
  const rows = /** @type {HTMLTableRowElement[]} */ ([...box.querySelectorAll('tbody tr')]);
  const focus = box.querySelector('.focus');
  const status = /** @type {HTMLElement} */ (section.querySelector('[role=status]'));
  /**
   * @param {string} type
   * @param {number} [detail]
   */
  const send = (type, detail) => document.dispatchEvent(new CustomEvent(type, { detail }));
  /** @type {[number, number] | null} */
  let range = null;
  function filter() {
    const text = search.value.toLowerCase();
    const excluded = new Set(nodes.filter((node) => !node.checked).map((node) => node.value));
    let shown = 0;
    let total = 0;
    for (const row of rows) {
      const at = Number(row.dataset.at);
      const isOutput = row.classList.contains('output');
      // Faults and operations remain visible during a search, because they are the context of the matches.
      row.hidden =
        excluded.has(row.cells[1]?.textContent ?? '') ||
        (range ? at < range[0] || at > range[1] : false) ||
        (isOutput && !row.cells[3]?.textContent.toLowerCase().includes(text));
      if (isOutput) {
        total++;
        if (!row.hidden) shown++;
      }
    }
    status.textContent =
      shown +
      ' of ' +
      total +
      ' lines' +
      (range ? ', limited to the zoomed range of the chart' : '');
    const anchor = rows
      .slice(0, rows.findIndex((row) => row === focus) + 1)
      .findLast((row) => !row.hidden);
    box.scrollTop = anchor ? anchor.offsetTop - box.clientHeight * 0.7 : 0;
  }
  section.addEventListener('input', filter);
  section.querySelector('button')?.addEventListener('click', () => {
    search.value = '';
    for (const node of nodes) node.checked = true;
    send('chart-reset');
    filter();
  });
  document.addEventListener('chart-zoom', (event) => {
    range = /** @type {CustomEvent} */ (event).detail;
    filter();
  });
  box.addEventListener('pointerover', (event) =>
    send('chart-mark', Number(/** @type {Element} */ (event.target).closest('tr')?.dataset.at)),
  );
  box.addEventListener('pointerleave', () => send('chart-mark', NaN));
  filter();
}
