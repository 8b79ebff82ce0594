/** Labels the messages and acknowledgements of AMQP 0-9-1. Logins and declarations are not labelled. */
import { MASK } from '../../../base/secrets.ts';
import { AmqpReader, type Method, PROTOCOL_HEADER } from './amqp-reader.ts';
import { blankIds, type Decoder, type Push, type Reply, type Request } from './decoder.ts';
import { isSensitiveName, maskIds, maskMembers } from './masking.ts';

/** A consumer in the automatic mode never acknowledges its deliveries. */
const MAX_DELIVERIES = 1000;
/** The broker generates the names of temporary queues and of direct replies. */
const GENERATED_NAME = /\b(amq\.(?:gen-|rabbitmq\.reply-to\.)).*/s;

type Label = Pick<Request, 'text' | 'shape'>;

interface Channel {
  /** The number of publishes since confirms were enabled, if they are. */
  published?: number;
  readonly unconfirmed: Map<number, Request>;
  /** The gets, commits and rollbacks, which a channel answers in order. */
  readonly unanswered: Request[];
  /** An acknowledgement carries only a tag, so it is labelled with the message that had this tag. */
  readonly deliveries: Map<number, Label>;
}

export function startsAmqp(start: Buffer): boolean | undefined {
  const text = start.toString('latin1', 0, PROTOCOL_HEADER.length);
  return text === PROTOCOL_HEADER || (PROTOCOL_HEADER.startsWith(text) ? undefined : false);
}

export class AmqpDecoder implements Decoder {
  isInHandshake = true;
  readonly #requests = new AmqpReader();
  readonly #replies = new AmqpReader();
  readonly #channels = new Map<number, Channel>();

  request(chunk: Buffer): Request[] {
    return this.#read(this.#requests, chunk).flatMap((method) => {
      if (method.name === 'channel.open') this.#channels.delete(method.channel);
      return takeRequest(method, this.#getChannel(method)) ?? [];
    });
  }

  reply(chunk: Buffer): (Reply | Push)[] {
    const methods = this.#read(this.#replies, chunk);
    return methods.flatMap((method) => takeReply(method, this.#getChannel(method)));
  }

  #read(reader: AmqpReader, chunk: Buffer): Method[] {
    const methods = reader.read(chunk);
    // The first delivery may arrive together with the confirmation of its consumer.
    this.isInHandshake = methods.some(({ name }) => name === 'other');
    return methods;
  }

  #getChannel({ channel }: Method): Channel {
    return this.#channels.getOrInsertComputed(channel, () => ({
      unconfirmed: new Map(),
      unanswered: [],
      deliveries: new Map(),
    }));
  }
}

function takeRequest(method: Method, channel: Channel): Request | undefined {
  const { name, args } = method;
  const expectReply = (request: Request): Request => {
    channel.unanswered.push(request);
    return request;
  };
  switch (name) {
    case 'confirm.select':
      channel.published ??= 0;
      return undefined;
    case 'basic.publish':
      return takePublish(method, channel);
    case 'basic.get':
      args.readShort();
      return expectReply(labelWrite(name, labelMessage(args.readString(), '')));
    case 'basic.ack':
    case 'basic.nack':
    case 'basic.reject':
      return {
        ...labelWrite(name, removeAcknowledged(method, channel.deliveries).at(-1)),
        isOneWay: true,
      };
    case 'tx.commit':
      return expectReply({ text: name, shape: name, kind: 'commit' });
    case 'tx.rollback':
      return expectReply({ text: name, shape: name, kind: 'rollback' });
    default:
      return undefined;
  }
}

function takePublish(method: Method, channel: Channel): Request {
  method.args.readShort();
  const request = labelWrite(method.name, readMessage(method));
  if (channel.published === undefined) return { ...request, isOneWay: true };
  channel.unconfirmed.set(++channel.published, request);
  return request;
}

function takeReply(method: Method, channel: Channel): (Reply | Push)[] {
  const { name, args } = method;
  const { unanswered, unconfirmed } = channel;
  const answer = (reply: Reply, requests = unanswered.splice(0, 1)): Reply[] =>
    requests.map((request) => ({ ...reply, request }));
  switch (name) {
    case 'basic.deliver':
      // The tag of the consumer comes first.
      args.readString();
      return [{ pushed: labelWrite(name, takeDelivery(method, channel)) }];
    case 'basic.get-ok':
      return answer({ text: takeDelivery(method, channel).text });
    case 'basic.get-empty':
      return answer({ text: 'empty', isEmpty: true });
    case 'basic.ack':
      return answer({ text: 'confirmed' }, removeAcknowledged(method, unconfirmed));
    case 'basic.nack':
      return answer({ text: 'rejected', isError: true }, removeAcknowledged(method, unconfirmed));
    case 'tx.commit-ok':
    case 'tx.rollback-ok':
      return answer({ text: 'ok', isDurable: name === 'tx.commit-ok' });
    case 'channel.close':
    case 'channel.close-ok': {
      const requests = [...unconfirmed.values(), ...unanswered.splice(0)];
      unconfirmed.clear();
      if (name === 'channel.close-ok') return answer({ text: 'channel closed' }, requests);
      return answer({ text: `error ${args.readShort()}`, isError: true }, requests);
    }
    default:
      return [];
  }
}

function takeDelivery(method: Method, { deliveries }: Channel): Label {
  const tag = method.args.readDeliveryTag();
  const isRedelivered = method.args.readOctet() > 0;
  const label = readMessage(method);
  deliveries.set(tag, label).delete(tag - MAX_DELIVERIES);
  return isRedelivered ? { ...label, text: `${label.text} (redelivered)` } : label;
}

/** With the flag `multiple`, an acknowledgement covers all earlier tags, and the tag 0 covers all. */
function removeAcknowledged<T>({ name, args }: Method, outstanding: Map<number, T>): T[] {
  const last = args.readDeliveryTag();
  const isMultiple = name !== 'basic.reject' && (args.readOctet() & 1) > 0;
  const tags = isMultiple
    ? [...outstanding.keys()].filter((tag) => tag <= last || last === 0)
    : [last];
  const removed = tags.flatMap((tag) => outstanding.get(tag) ?? []);
  for (const tag of tags) outstanding.delete(tag);
  return removed;
}

function readMessage({ args, body }: Method): Label {
  const exchange = args.readString();
  const routingKey = args.readString();
  return labelMessage(`${exchange} ${routingKey}`.trim(), body);
}

/** A destination such as `sessions` hides the whole body, as a table of that name hides its values. */
function labelMessage(destination: string, body: string): Label {
  const isPrivate = destination.split(/[ .:]/).some(isSensitiveName);
  const shown = isPrivate ? maskIds(destination) : destination;
  return {
    text: `${shown} ${isPrivate ? body && MASK : maskMembers(body)}`.trim(),
    shape: blankIds(shown.replace(GENERATED_NAME, '$1?')),
  };
}

function labelWrite(name: string, { text, shape }: Label = { text: '', shape: '' }): Request {
  return { text: `${name} ${text}`.trim(), shape: `${name} ${shape}`.trim(), kind: 'write' };
}
