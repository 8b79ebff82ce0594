/** The reasons why the simulated figures differ from those of the paper. docs/store/simulator.md describes the model. */
import type { SimulatedRow } from './results.ts';

export const SIMULATED_EXPLANATIONS: Partial<Record<SimulatedRow['figure'], string>> = {
  '5a':
    'These clients saturate every core, so throughput depends on the CPU time of a write, which is similar for Hermes and CRAQ, and not on its latency; Figure 6a shows Hermes ahead with fewer requests in flight. ' +
    "The authors' CRAQ also sends messages for flow control, which ours leaves to TCP. " +
    "The paper's ZAB completes about 15 million writes per second at every write ratio from 20 % up, which points to a serial stage: ZAB orders all writes, whereas the 20 threads of a Hermes server write independently. " +
    'A node with one core is serial in every protocol, so the model cannot show that gap. ' +
    "ZAB's leader has few messages here because a batch counts as one, although it pays for each entry.",
  '5b':
    'Skew slows CRAQ, because reads of a key that is being written must query the tail, and it lets Hermes coalesce writes to the same key. ' +
    'Both effects are smaller than in the paper, whose servers read a popular key several times faster than others and have many more threads that compete for it. ' +
    'ZAB is unaffected, because its reads may be stale and never wait.',
  '6a':
    'The 99th percentile is the latency of a write, which takes one round trip in Hermes, two from a ZAB follower, and a pass along the chain in CRAQ. ' +
    'Near saturation, every message also waits for a core, and all three reach a similar peak, as in Figure 5a.',
  '6b':
    "The clients offer somewhat less than CRAQ's peak throughput, whereas the paper uses the peak itself. " +
    'The peaks of Hermes and CRAQ are close here, so at that load the latencies of both would be mostly queueing. ' +
    "Reads are therefore equally fast in both, whereas in the paper only CRAQ's reads queue at saturated servers.",
  '6c':
    'A read of a key that is being written waits for up to one round trip: for the validation in Hermes, and for the tail in CRAQ. ' +
    "CRAQ's slowest reads are much slower in the paper, which runs it at its peak throughput, where the queries wait for a saturated tail.",
  '7':
    'Each added node serves reads, but also processes every write, so more nodes help most when writes are rare, and they overload the ZAB leader when writes are frequent. ' +
    'Unlike in the paper, CRAQ keeps up with Hermes, because a longer chain adds latency but no work per node, and these clients keep enough requests in flight to hide that latency.',
};
