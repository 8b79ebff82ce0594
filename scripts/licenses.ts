/** Derives licence notices from the modules that the bundler included, so that no list has to be maintained. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const PACKAGE_DIRECTORY = /^.*\/node_modules\/(?:@[^/]+\/)?[^/]+/;
const LICENSE_FILE = /^(?:licen[cs]e|copying|notice)/i;

const MIT_TERMS = `Permission is hereby granted, free of charge, to any person obtaining a copy
of this software and associated documentation files (the "Software"), to deal
in the Software without restriction, including without limitation the rights
to use, copy, modify, merge, publish, distribute, sublicense, and/or sell
copies of the Software, and to permit persons to whom the Software is
furnished to do so, subject to the following conditions:

The above copyright notice and this permission notice shall be included in all
copies or substantial portions of the Software.

THE SOFTWARE IS PROVIDED "AS IS", WITHOUT WARRANTY OF ANY KIND, EXPRESS OR
IMPLIED, INCLUDING BUT NOT LIMITED TO THE WARRANTIES OF MERCHANTABILITY,
FITNESS FOR A PARTICULAR PURPOSE AND NONINFRINGEMENT. IN NO EVENT SHALL THE
AUTHORS OR COPYRIGHT HOLDERS BE LIABLE FOR ANY CLAIM, DAMAGES OR OTHER
LIABILITY, WHETHER IN AN ACTION OF CONTRACT, TORT OR OTHERWISE, ARISING FROM,
OUT OF OR IN CONNECTION WITH THE SOFTWARE OR THE USE OR OTHER DEALINGS IN THE
SOFTWARE.`;

interface Manifest {
  readonly name: string;
  readonly version: string;
  readonly license?: string;
}

interface Notice {
  readonly title: string;
  readonly text: string;
}

/**
 * Returns Markdown with the licence notice of each package that the given modules belong to. Throws if a package has no
 * licence text.
 */
export function formatLicenses(moduleIds: readonly string[]): string {
  const files = moduleIds.filter((id) => !id.startsWith('\0') && PACKAGE_DIRECTORY.test(id));
  const packages = Map.groupBy(files, (id) => PACKAGE_DIRECTORY.exec(id)?.[0] as string);
  const notices = [...packages].map(([directory, ids]) => readNotice(directory, ids));
  // Half of the libraries have the same notice as another one.
  const sections = [...Map.groupBy(notices, ({ text }) => text)].map(([text, same]) => {
    const titles = [...new Set(same.map(({ title }) => title))].toSorted();
    return `${titles.join('\n\n')}\n\n${text}\n`;
  });
  const heading = '# Licences\n\nhermes bundles the following libraries.\n';
  return [heading, ...sections.toSorted()].join('\n');
}

function readNotice(directory: string, modules: readonly string[]): Notice {
  const manifest = readFileSync(join(directory, 'package.json'), 'utf8');
  const { name, version, license = 'see below' } = JSON.parse(manifest) as Manifest;
  const texts = readdirSync(directory)
    .filter((file) => LICENSE_FILE.test(file))
    .map((file) => readFileSync(join(directory, file), 'utf8').trim());
  const readme = join(directory, 'README.md');
  const sources = existsSync(readme) ? [...modules, readme] : modules;
  const text = texts.join('\n\n') || (license === 'MIT' ? deriveMitNotice(sources) : undefined);
  if (text === undefined)
    throw new Error(`Cannot bundle ${name}: no licence text was found in ${directory}.`);
  return { title: `## ${name} - ${version} (${license})`, text };
}

/** Some packages declare the MIT licence but publish no licence file. Their sources or README name the copyright holder. */
function deriveMitNotice(modules: readonly string[]): string | undefined {
  const lines = modules.flatMap((id) => /Copyright \(c\) .*/.exec(readFileSync(id, 'utf8')) ?? []);
  return lines.length === 0 ? undefined : `${[...new Set(lines)].join('\n')}\n\n${MIT_TERMS}`;
}
