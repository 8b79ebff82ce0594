/**
 * Samples a Zipf distribution by rejection-inversion (Hörmann and Derflinger 1996). The method needs no table, takes
 * constant time per sample and is exact for any positive exponent.
 */
import type { Random } from '../../base/random.ts';

/**
 * Returns a sampler of ranks 0 to n - 1, where rank r has weight 1 / (r + 1)^exponent. The exponent must be positive.
 */
export function zipf(n: number, exponent: number): (random: Random) => number {
  const q = 1 - exponent;
  // `area` is the paper's H, an antiderivative of x^-exponent. For exponent 1 it is the logarithm.
  const area = (x: number): number => (Math.abs(q) < 1e-9 ? Math.log(x) : (x ** q - 1) / q);
  const inverse = (y: number): number =>
    Math.abs(q) < 1e-9 ? Math.exp(y) : (1 + y * q) ** (1 / q);
  const weight = (x: number): number => x ** -exponent;
  const left = area(1.5) - 1;
  const right = area(n + 0.5);
  const squeeze = 2 - inverse(area(2.5) - weight(2));
  return (random) => {
    for (;;) {
      const u = right + (random.next() / 0x1_0000_0000) * (left - right);
      const x = inverse(u);
      const k = Math.min(n, Math.max(1, Math.round(x)));
      if (k - x <= squeeze || u >= area(k + 0.5) - weight(k)) return k - 1;
    }
  };
}
