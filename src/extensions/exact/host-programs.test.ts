import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { testDirectory } from '../../history/directory.case.ts';
import { readModules, selectKernel } from './host-programs.ts';

const dir = testDirectory();
const VERSION = '6.17.0-5-generic';
const IMAGE = `boot/vmlinuz-${VERSION}`;
const MODULE_DIR = `lib/modules/${VERSION}`;
/** Every module is built in, except those of iptables. */
const BUILT_IN =
  'virtio_pci virtio_console veth bridge fuse tcp_diag xt_statistic xt_owner xt_TEE sch_netem sch_htb sch_tbf sch_prio cls_u32'.replaceAll(
    ' ',
    '\n',
  );
const MODULES = {
  [`${MODULE_DIR}/modules.builtin`]: BUILT_IN,
  [`${MODULE_DIR}/kernel/nft_compat.ko`]: '\0depends=\0',
};

function createRoot(files: Readonly<Record<string, string | Buffer>>): string {
  const root = mkdtempSync(join(dir, 'root-'));
  for (const [name, contents] of Object.entries(files)) {
    mkdirSync(dirname(join(root, name)), { recursive: true });
    writeFileSync(join(root, name), contents);
  }
  return root;
}

/** Returns the start of a bzImage, whose header points to its version. */
function createImage(): Buffer {
  const image = Buffer.alloc(0x400);
  image.write('HdrS', 0x202);
  image.writeUInt16LE(0x100, 0x20e);
  image.write(`${VERSION} (builder@host) #5`, 0x300);
  return image;
}

test('says how to copy a kernel that only root may read', () => {
  const root = createRoot({ [IMAGE]: '', ...MODULES });
  expect(() => selectKernel(root, root, () => false)).toThrow(
    expect.objectContaining({
      message: expect.stringContaining(`may not read ${join(root, IMAGE)}`),
      hint: expect.stringContaining(`HERMES_KERNEL=~/vmlinuz-${VERSION}`),
    }),
  );
});

test.each([
  ['a copy of the image', (): string => join(createRoot({ copy: createImage() }), 'copy')],
  ['an unpacked image package', (): string => createRoot({ [IMAGE]: '' })],
])('uses the installed modules with %s', (_, create) => {
  const installed = createRoot(MODULES);
  expect(selectKernel(create(), installed)).toMatchObject({
    version: VERSION,
    moduleDir: join(installed, MODULE_DIR),
  });
  expect(() => selectKernel(create(), dir)).toThrow(`they are not in ${MODULE_DIR}`);
});

test("requires only the module of iptables' backend", () => {
  const kernel = selectKernel(createRoot({ [IMAGE]: '', ...MODULES }));
  expect(readModules(kernel, 'nft_compat')).toHaveLength(1);
  expect(() => readModules(kernel, 'iptable_filter')).toThrow('lacks the module iptable_filter');
});
