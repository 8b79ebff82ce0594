/**
 * The entry point of the container through which clients reach the nodes on a remote engine. It exits when stdin
 * closes.
 */
import { serveTunnel } from '../tunnel.ts';

void serveTunnel(process.stdin, process.stdout).then(() => process.exit(0));
