/** The small Hermes configurations that have been explored exhaustively, with their state counts. */

export interface ExploredConfiguration {
  readonly name: string;
  /**
   * The number of distinct states in the abstract model that was used to design the protocol's rules, if that model
   * covers the options.
   */
  readonly rules?: number;
  /** The number of distinct states of this implementation, if it has been explored exhaustively. */
  readonly states?: number;
}

/**
 * The explored configurations; docs/store/tla.md explains their names. The abstract model had one
 * key, different ghost state, no retransmitted INVs and no reduction, so its counts are comparable only in magnitude.
 */
export const EXPLORED_CONFIGURATIONS: readonly ExploredConfiguration[] = [
  { name: '2-w11', rules: 557, states: 164 },
  { name: '2-r11', rules: 137, states: 57 },
  { name: '2-w11-r10', rules: 9408, states: 1479 },
  { name: '2-w11-r11', rules: 180_573, states: 12_517 },
  { name: '2-w11-r11-x1-x3', rules: 245_082, states: 29_623 },
  { name: '2-w22-r11', rules: 18_775_081, states: 1_256_079 },
  { name: '3-w110', rules: 138_299, states: 23_858 },
  { name: '3-r110', rules: 8685, states: 2042 },
  { name: '3-r111', rules: 315_856, states: 34_862 },
  { name: '3-w010-r101', rules: 2_613_820, states: 211_022 },
  { name: '3-w110-r001', rules: 10_328_376, states: 868_180 },
  { name: '3-w111', rules: 32_952_268, states: 2_431_166 },
  { name: '3-w110-rem1', rules: 2_567_351, states: 797_473 },
  { name: '3-w010-r100-rem1', rules: 704_516, states: 345_156 },
  { name: '3-r110-rem1', rules: 161_938, states: 80_451 },
  { name: '3-r111-rem1', rules: 5_888_280, states: 1_360_506 },
  { name: '3-w110-rem2', rules: 17_552_789, states: 12_116_244 },
  { name: '3-w010-r100-rem2', rules: 4_486_335, states: 5_262_937 },
  { name: '3-r110-rem2', rules: 940_733, states: 1_227_822 },
  { name: '3-w110-rst1', rules: 11_228_808 },
  { name: '3-w010-r100-rst1', rules: 3_905_702 },
  { name: '3-r110-rst1', rules: 1_375_900, states: 492_813 },
  { name: '3-r110-rst1-rem1', rules: 38_819_364 },
  { name: '3-w010-r100-rst1-rem1', rules: 137_019_532 },
  { name: '3-w110-rem1-orphans-x1-x3', rules: 97_493, states: 22_096 },
  { name: '3-w110-rem2-orphans-x1-x3', rules: 608_600, states: 332_233 },
  { name: '3-w110-rst1-orphans-x1-x3', rules: 415_276 },
  { name: '3-w010-r111-rem1-orphans', rules: 41_188_152, states: 10_901_901 },
  { name: '2-r21-batchRmws', states: 1088 },
  { name: '2-w01-r20-batchRmws', states: 2372 },
  { name: '2-w01-r30-batchRmws', states: 22_603 },
  { name: '2-r31-batchRmws-rem1', states: 108_543 },
  { name: '3-r210-batchRmws', states: 118_639 },
  { name: '2-r11-turns-retry', states: 127 },
  { name: '2-w10-r11-turns-retry-x1-batchWrites', states: 16_099 },
  { name: '2-r11-turns-retry-e1-rem1', states: 5219 },
  { name: '2-w30-r01-turns-retry', states: 257_028 },
  { name: '3-r110-turns-retry', states: 11_380 },
  { name: '2-w21-x1-x5', states: 5455 },
  { name: '2-w11-r11-x1-x3-x5', states: 43_970 },
  { name: '2-w21-rem1-x1-x5', states: 59_939 },
  { name: '2-w11-rst1-x1-x5', states: 14_498 },
  { name: '3-w110-x1-x5', states: 71_386 },
  { name: '3-w010-r101-x1-x5', states: 662_520 },
  { name: '3-w110-rem1-x1-x5', states: 2_311_150 },
  { name: '2-w10-d10-swp1', states: 1290 },
  { name: '2-w10-d10-swp1-o3', states: 475 },
  { name: '2-w11-d10-swp1', states: 26_737 },
  { name: '2-w10-r01-d10-swp1', states: 12_845 },
  { name: '2-w20-d01-swp1-x1-x3-x5', states: 18_020 },
  { name: '2-w10-r01-d10-swp1-turns-retry-batchRmws', states: 166_057 },
  { name: '2-w11-d10-swp2', states: 226_458 },
  { name: '2-w10-d10-swp1-rem1', states: 15_479 },
  { name: '2-w10-d10-swp1-rst1', states: 48_735 },
  { name: '2-w10-rst1-durable', states: 2956 },
  { name: '2-w11-rst1-durable', states: 52_934 },
  { name: '2-w10-rem1-rst1-durable', states: 91_240 },
  { name: '2-w10-d10-swp1-rst1-durable', states: 784_208 },
  { name: '2-w10-rst2-durable', states: 342_734 },
  { name: '3-w100-rst1-durable', states: 749_798 },
  { name: '2-k2-p20-d01', states: 1007 },
  { name: '2-k2-p20-d01-swp1', states: 18_718 },
  { name: '3-w100-d100-swp1', states: 240_097 },
  { name: '3-w100-d100-swp1-rem1-orphans', states: 147_379 },
];
