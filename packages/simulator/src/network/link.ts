import type { RandomSource } from '../random.ts';
import type { LossyType } from './describe-message.ts';

/** The latency and faults of a link. Times in ms. */
export interface LinkQuality {
  readonly latencyMsMin: number;
  readonly latencyMsMax: number;
  /** Probabilities per message. They apply only to messages whose loss the core must handle. */
  readonly loss: number;
  /** All messages of this type are dropped. */
  readonly lost?: LossyType;
  readonly duplication: number;
  readonly reordering: number;
  /** Probability per message of a flipped bit. */
  readonly damage: number;
  /** Maximum extra delay of a reordered or duplicated message. */
  readonly lateMsMax: number;
}

export const GOOD_LINK: LinkQuality = {
  latencyMsMin: 0.05,
  latencyMsMax: 0.4,
  loss: 0,
  duplication: 0,
  reordering: 0,
  damage: 0,
  lateMsMax: 0,
};

/** One direction between two nodes, shared by all connections that go that way. */
export class Link {
  readonly from: number;
  readonly to: number;
  readonly random: RandomSource;
  /** When the latest dial that a cut has swallowed is given up. */
  dialLostMs = -Infinity;
  readonly #nowMs: () => number;
  readonly #distanceMs: number;
  #quality: LinkQuality = GOOD_LINK;
  #isCut = false;
  #disturbedMs = -Infinity;
  readonly #waiting = new Set<() => void>();

  /**
   * @param nowMs returns the virtual time
   * @param distanceMs one-way latency in addition to that of its quality
   */
  constructor(from: number, to: number, random: RandomSource, nowMs = () => 0, distanceMs = 0) {
    this.#distanceMs = distanceMs;
    this.from = from;
    this.to = to;
    this.random = random;
    this.#nowMs = nowMs;
  }

  get quality(): LinkQuality {
    return this.#quality;
  }

  set quality(quality: LinkQuality) {
    this.disturb();
    this.#quality = quality;
  }

  /** The last time that the link was faulty; Infinity if it is now. */
  get disturbedMs(): number {
    return this.#isCut || this.#quality !== GOOD_LINK ? Infinity : this.#disturbedMs;
  }

  /** Records a fault at the current time. */
  disturb(): void {
    this.#disturbedMs = this.#nowMs();
  }

  /** While a link is cut, sent data waits in the sender's kernel. */
  get isCut(): boolean {
    return this.#isCut;
  }

  latencyMs(): number {
    const { latencyMsMin, latencyMsMax } = this.quality;
    return this.#distanceMs + this.random.range(latencyMsMin, latencyMsMax);
  }

  cut(): void {
    this.disturb();
    this.#isCut = true;
  }

  heal(): void {
    if (!this.#isCut) return;
    this.disturb();
    this.#isCut = false;
    const waiting = [...this.#waiting];
    this.#waiting.clear();
    for (const release of waiting) release();
  }

  /** Calls `release` once the link is healed. */
  onHealed(release: () => void): void {
    this.#waiting.add(release);
  }
}
