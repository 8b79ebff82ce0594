/** Determines where the clock stub goes in a vDSO, which is a small ELF image. */
import { CODE, ENTRY_POINTS, TABLE_BYTES } from './clock-stub.ts';

/** Bytes to be written at an offset in the vDSO. */
export interface Patch {
  readonly offset: number;
  readonly bytes: Buffer;
}

export interface VdsoLayout {
  /** The offsets of the stub's code and table, which occupy the padding after the image. */
  readonly code: number;
  readonly table: number;
  /** The jumps that redirect the vDSO's functions to the stub. */
  readonly jumps: readonly Patch[];
}

const ELF_CLASS_64 = 2;
const EM_X86_64 = 62;
const SHT_DYNSYM = 11;
const SECTION_HEADER_BYTES = 64;
const SYMBOL_BYTES = 24;
const JMP_REL32 = 0xe9;

export function planLayout(elf: Buffer): VdsoLayout {
  if (elf[4] !== ELF_CLASS_64 || elf.readUInt16LE(0x12) !== EM_X86_64)
    throw new Error('the process is not an x86-64 program');
  const long = (offset: number): number => Number(elf.readBigUInt64LE(offset));
  const section = (index: number): number => long(0x28) + index * SECTION_HEADER_BYTES;
  const sections = Array.from({ length: elf.readUInt16LE(0x3c) }, (_, index) => section(index));

  const table = elf.length - TABLE_BYTES;
  const code = table - CODE.length;
  // The section headers are the last part of the image.
  if (code < section(sections.length))
    throw new Error("this kernel's vDSO has too little free space");

  const symbols = new Map<string, number>();
  for (const header of sections.filter((each) => elf.readUInt32LE(each + 4) === SHT_DYNSYM)) {
    const names = long(section(elf.readUInt32LE(header + 40)) + 24);
    const start = long(header + 24);
    for (let symbol = start; symbol < start + long(header + 32); symbol += SYMBOL_BYTES) {
      const name = names + elf.readUInt32LE(symbol);
      symbols.set(elf.toString('latin1', name, elf.indexOf(0, name)), long(symbol + 8));
    }
  }

  const jumps = Object.entries(ENTRY_POINTS).map(([name, entryPoint]): Patch => {
    const offset = symbols.get(name);
    if (offset === undefined) throw new Error(`this kernel's vDSO does not export ${name}`);
    const bytes = Buffer.of(JMP_REL32, 0, 0, 0, 0);
    bytes.writeInt32LE(code + entryPoint - (offset + bytes.length), 1);
    return { offset, bytes };
  });
  return { code, table, jumps };
}
