import type { Member } from './members.ts';

const encoder = new TextEncoder();
const decoder = new TextDecoder();

export function writeJson(value: unknown): Uint8Array {
  return encoder.encode(JSON.stringify(value));
}

/** Returns undefined for invalid JSON. */
export function parseJson(bytes: Uint8Array): unknown {
  try {
    return JSON.parse(decoder.decode(bytes));
  } catch {
    return undefined;
  }
}

export function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** An integer from 0 to 2^53 - 1. */
export function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value) && Number(value) >= 0;
}

export function isMembers(value: unknown): value is readonly Member[] {
  return Array.isArray(value) && value.every(isMember);
}

function isMember(value: unknown): value is Member {
  if (!isRecord(value)) return false;
  const { id, host, port, role, priority, note, zone, stateMachineVersion, replaces = [] } = value;
  const isRole = role === 'voter' || role === 'learner';
  if (!isRole || typeof host !== 'string' || typeof note !== 'string') return false;
  if (zone !== undefined && typeof zone !== 'string') return false;
  if (stateMachineVersion !== undefined && !isCount(stateMachineVersion)) return false;
  if (!Array.isArray(replaces) || !replaces.every(isCount)) return false;
  return isCount(id) && isCount(port) && isCount(priority);
}
