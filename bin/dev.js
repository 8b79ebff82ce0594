#!/usr/bin/env node
// Runs the commands (except the Ink views) from their TypeScript sources without a build.
import './library/refuse-old-node.cjs';

// An older Node would fail on a static import of TypeScript before it could report its version.
const { configureSourceLoading } = await import('../scripts/source-loading.ts');
const { main } = await import('../src/cli/main.ts');
await main(configureSourceLoading());
