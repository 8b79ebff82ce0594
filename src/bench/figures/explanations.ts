/** How each measurement differs from the paper's. The page shows the text unless the figure agrees with the paper. */
import type { FigureName } from '../row.ts';

const SHARED_CORES =
  "The replicas and the clients share one machine, so every request also waits for the kernel's scheduler and TCP. That adds a similar delay to all protocols and to reads, whereas a read takes a few µs in the paper.";

export const MEASURED_EXPLANATIONS: Readonly<Record<FigureName, string>> = {
  '5a': "The paper's protocols are optimized alike. Here, all three serve reads in place, but only Hermes handles writes and messages without allocating them, and CRAQ copies the key of every read while any write is in progress. That widens the lead, most of all with many writes. ZAB's leader batches its proposals, and sockets cost its followers almost as much CPU time, which narrows the lead at low write ratios.",
  '5b': "A Hermes read of a popular key often waits for a write. That costs CPU time, and delays the rest of its pipeline, because responses leave a connection in order. ZAB's stale reads never wait, so it can lead when writes are rare. The paper's sessions are independent. At high write ratios, the optimized write path of Hermes counts, as in Figure 5a.",
  '6a': SHARED_CORES,
  '6b': SHARED_CORES,
  '6c': `${SHARED_CORES} The load is also too low for reads to queue at CRAQ's tail.`,
  '7': 'Each server in the paper adds 20 cores and a network link. Here, more replicas share the same cores, and the same clients spread their requests over smaller batches.',
  '8': "The paper's replicas send values by RDMA. Here, the kernel copies each value through TCP for the client and for every follower, and that counts against the replicas' CPU limit, so the size has another share of the cost.",
  '9': 'The outage also depends on when the last heartbeat arrived, and includes the agreement on the new view and the time that replicas with a CPU limit need to catch up.',
};
