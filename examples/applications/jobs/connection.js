/** With these options, ioredis asks the sentinels for the primary, and reconnects when they announce a failover. */
export const connection = {
  name: 'main',
  sentinels: ['sentinel1', 'sentinel2', 'sentinel3'].map((host) => ({ host, port: 26379 })),
  failoverDetector: true,
};

export function logError(error) {
  console.error(error.message);
}
