import { isServiceName } from '@bellwether/basics';
import { InvalidArgumentError, Option } from 'commander';
import { CLIENT_PORT_DEFAULT, isHost } from '../common/addresses.ts';
import { NODE_ID_MAX } from '../config/value-rules.ts';
import type { Server } from '../remote/ask-word.ts';

/** @throws InvalidArgumentError unless it is a whole number from `min` to `max` */
export function wholeArgument(text: string, min: number, max: number): number {
  const value = Number(text);
  if (/^\d+$/.test(text) && value >= min && value <= max) return value;
  throw new InvalidArgumentError(`It must be a whole number from ${min} to ${max}.`);
}

export function portArgument(text: string): number {
  return wholeArgument(text, 1, 65_535);
}

const SERVER_FORM = /^(?:\[([^\]]+)\]|([^:\s,]+)):(\d{1,5})$/;

/** Comma-separated host:port pairs or SRV names. IPv6 addresses need brackets. */
export function serversArgument(text: string): readonly Server[] {
  return text.split(',').map((server) => {
    // The SRV records supply the ports.
    if (isServiceName(server.trim())) return { host: server.trim(), port: 0 };
    const match = SERVER_FORM.exec(server.trim());
    const host = match?.[1] ?? match?.[2];
    if (host === undefined) {
      throw new InvalidArgumentError('Use host:port, separated by commas.');
    }
    return { host, port: portArgument(match?.[3] ?? '') };
  });
}

/** Like `serversArgument`, with the client's default port. A bare number is a port without a host. */
export function clientServersArgument(text: string): readonly Server[] {
  return text.split(',').flatMap((given) => {
    const server = given.trim();
    const isBare =
      isHost(server.replace(/^\[(.*)\]$/, '$1')) && !/^\d+$/.test(server) && !isServiceName(server);
    return serversArgument(isBare ? `${server}:${CLIENT_PORT_DEFAULT}` : server);
  });
}

/** An option with fixed choices, matched case-insensitively. */
export function choiceOption(
  flags: string,
  description: string,
  choices: readonly string[],
): Option {
  const find = (text: string): string => {
    const choice = choices.find((each) => each === text.toLowerCase());
    if (choice !== undefined) return choice;
    throw new InvalidArgumentError(`It must be one of ${choices.join(', ')}.`);
  };
  return new Option(flags, description).choices(choices).argParser(find);
}

export function timeoutArgument(text: string): number {
  return wholeArgument(text, 1, 3_600_000);
}

export function memberIdArgument(text: string): number {
  // The highest id stands for server 0.
  return wholeArgument(text, 0, NODE_ID_MAX - 1);
}

/** Validates one host:port and returns it unchanged. */
export function peerAddressArgument(text: string): string {
  if (!SERVER_FORM.test(text)) throw new InvalidArgumentError('Use host:port.');
  serversArgument(text);
  return text;
}

export function directoryArgument(text: string): string {
  if (text !== '-' && text !== '') return text;
  throw new InvalidArgumentError('It must name a directory.');
}

export function znodeArgument(text: string): string {
  const path = text.replace(/(?<=.)\/$/, '');
  if (path === '/' || /^(\/[^/]+)+$/.test(path)) return path;
  throw new InvalidArgumentError('It must be the path of a znode, like /app.');
}
