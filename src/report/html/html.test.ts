import { expect, test } from 'vitest';
import { html, trusted } from './html.ts';

test('escapes values in elements and attributes but leaves Html unchanged', () => {
  const hostile = `</script><img src=x onerror="alert('1')">&`;
  const rendered = html`<td title="${hostile}">${hostile}</td>`.text;
  expect(rendered.match(/[<>]/g)).toHaveLength(4);
  expect(rendered.match(/"/g)).toHaveLength(2);
  expect(html`<p>${html`<b>${'<'}</b>`}${trusted('<i></i>')}</p>`.text).toBe(
    '<p><b>&lt;</b><i></i></p>',
  );
  expect(html`${[1, ['a', undefined, false], html`<br />`]}`.text).toBe('1a<br />');
});
