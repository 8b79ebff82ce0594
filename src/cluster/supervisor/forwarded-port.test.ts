import { once } from 'node:events';
import { connect, type Server } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { freePorts, LOOPBACK, tryListen } from '../ports.ts';
import { guardsBlock } from './client-ports.ts';
import { ForwardedPort } from './forwarded-port.ts';

async function listen(port: number): Promise<Server> {
  const server = (await tryListen(port)) as Server;
  onTestFinished(() => void server.close());
  return server;
}

async function openUsedPort(): Promise<{ server: Server; port: ForwardedPort; number: number }> {
  const number = (await freePorts(LOOPBACK, 8)).find((each) => !guardsBlock(each)) as number;
  const server = await listen(number);
  const port = new ForwardedPort(server);
  const client = connect(number, LOOPBACK).on('error', () => {});
  await once(server, 'connection');
  client.destroy();
  return { server, port, number };
}

test('stays closed if the member goes down again before it listens', async () => {
  const { server, port } = await openUsedPort();
  port.close();
  const answer = Promise.withResolvers<boolean>();
  const reopened = port.reopen(() => answer.promise);
  port.close();
  answer.resolve(true);
  await reopened;
  expect(server.listening).toBe(false);
  await port.reopen(async () => true);
  expect(server.listening).toBe(true);
});

test('reports a process that has taken the port', async () => {
  const { port, number } = await openUsedPort();
  port.close();
  await listen(number);
  await expect(port.reopen(async () => true)).rejects.toThrow('EADDRINUSE');
});
