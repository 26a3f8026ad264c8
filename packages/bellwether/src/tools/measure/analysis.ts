import {
  type Cycle,
  type Estimate,
  meanEstimate,
  sampleQuantile,
  unavailabilityEstimate,
} from '@bellwether/availability';
import type { FlushStats } from './flush-stats.ts';
import type { Probe, ProbeKind } from './node-prober.ts';

/** The observations for one kill. */
export interface Kill {
  /** Start of the quiet period before the kill, in which all nodes were up. */
  readonly calmFromMs: number;
  readonly atMs: number;
  /** Position of the killed node among the servers. */
  readonly node: number;
  /** Until its clients' connections were closed, ms. */
  readonly closedAfterMs: number;
  /** Until a write through each surviving node, sent after the kill, was acknowledged, ms. */
  readonly recoveriesMs: readonly number[];
  /** Each node's statistics before the kill. */
  readonly figures: readonly (FlushStats | undefined)[];
}

export interface Samples {
  readonly count: number;
  readonly meanMs: number;
  readonly medianMs: number;
  readonly p99Ms: number;
  readonly maxMs: number;
}

/** A period in which a running node acknowledged no write. */
export interface Window {
  readonly fromMs: number;
  readonly lengthMs: number;
}

export interface Measurement {
  readonly startedMs: number;
  readonly endedMs: number;
  readonly perSecond: number;
  readonly probes: readonly Probe[];
  readonly kills: readonly Kill[];
}

/**
 * A measurement without kills is split into stretches of this length. They are longer than a
 * typical outage, and so nearly independent. At least STRETCHES_MIN are used.
 */
const STRETCH_MS = 1_000;
const STRETCHES_MIN = 20;
/** A gap between acknowledgements counts as an outage above this multiple of the usual gap. */
const GAP_FACTOR = 3;

/** @returns undefined when there are none */
export function samplesOf(values: readonly number[]): Samples | undefined {
  if (values.length === 0) return undefined;
  return {
    count: values.length,
    meanMs: values.reduce((sum, value) => sum + value, 0) / values.length,
    medianMs: sampleQuantile(values, 0.5),
    p99Ms: sampleQuantile(values, 0.99),
    maxMs: Math.max(...values),
  };
}

/** The latencies of successful probes of one kind, optionally filtered. */
export function latenciesMs(
  probes: readonly Probe[],
  kind: ProbeKind,
  isOf: (probe: Probe) => boolean = () => true,
): readonly number[] {
  return probes
    .filter((probe) => probe.kind === kind && probe.outcome === 'done' && isOf(probe))
    .map(({ sentMs, endedMs }) => endedMs - sentMs);
}

/** The mean recovery time of the surviving nodes after one kill. */
export function recoveryMs({ recoveriesMs }: Kill): number {
  return recoveriesMs.reduce((sum, ms) => sum + ms, 0) / recoveriesMs.length;
}

/** The windows of unavailability: those caused by kills, and other gaps. */
export function windowsOf(measurement: Measurement): readonly Window[] {
  const { kills } = measurement;
  const killed = kills.map((kill) => ({ fromMs: kill.atMs, lengthMs: recoveryMs(kill) }));
  const others = gapsOf(measurement).filter(({ fromMs, lengthMs }) => {
    const toMs = fromMs + lengthMs;
    return !killed.some((window) => isNear(window, fromMs, toMs));
  });
  return [...killed, ...others].sort((a, b) => a.fromMs - b.fromMs);
}

/** A gap right after a kill is already counted in that kill's window. */
function isNear(killed: Window, fromMs: number, toMs: number): boolean {
  const aroundMs = 1_000;
  return toMs > killed.fromMs - 1 && fromMs < killed.fromMs + killed.lengthMs + aroundMs;
}

/** Gaps between a node's acknowledged writes that the probe rate and latency do not explain. */
function gapsOf({ probes, perSecond, kills }: Measurement): readonly Window[] {
  const periodMs = 1_000 / perSecond;
  const usual = samplesOf(latenciesMs(probes, 'write'));
  // Use the median, since outages inflate the mean latency.
  const limitMs = GAP_FACTOR * (periodMs + (usual?.medianMs ?? 0));
  const nodes = [...new Set(probes.map(({ node }) => node))];
  return nodes.flatMap((node) => {
    const acks = probes
      .filter((probe) => probe.node === node && probe.kind === 'write' && probe.outcome === 'done')
      .map(({ endedMs }) => endedMs);
    acks.sort((a, b) => a - b);
    const died = kills.filter((kill) => kill.node === node).map(({ atMs }) => atMs);
    return acks.slice(1).flatMap((ack, i): Window[] => {
      const fromMs = acks[i] ?? ack;
      // Clients of a killed node are expected to move to another node.
      const isDead = died.some((atMs) => atMs >= fromMs - 1 && atMs <= ack);
      const lengthMs = ack - fromMs - periodMs;
      return !isDead && ack - fromMs > limitMs ? [{ fromMs, lengthMs }] : [];
    });
  });
}

/** The measured unavailability, over stretches from kill to kill, or else of equal length. */
export function unavailability(measurement: Measurement): Estimate {
  const windows = windowsOf(measurement);
  const { startedMs, endedMs, kills } = measurement;
  const stretches = Math.max(STRETCHES_MIN, Math.floor((endedMs - startedMs) / STRETCH_MS));
  const lengthMs = (endedMs - startedMs) / stretches;
  const bounds =
    kills.length >= 2
      ? [...kills.map(({ atMs }) => atMs), endedMs]
      : Array.from({ length: stretches + 1 }, (_, i) => startedMs + i * lengthMs);
  const cycles = bounds.slice(1).map((toMs, i): Cycle => {
    const fromMs = bounds[i] ?? toMs;
    const inside = windows.filter((window) => window.fromMs >= fromMs && window.fromMs < toMs);
    const downMs = inside.reduce((sum, window) => sum + window.lengthMs, 0);
    return { downMs, totalMs: toMs - fromMs };
  });
  return unavailabilityEstimate(cycles);
}

export function meanRecovery(kills: readonly Kill[]): Estimate | undefined {
  return kills.length === 0 ? undefined : meanEstimate(kills.map(recoveryMs));
}
