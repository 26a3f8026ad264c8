/** A host number, from 1, or this machine, where the clients run. */
export type Place = number | 'clients';

/** A rule that drops packets, by default silently. */
export interface Loss {
  readonly from: Place | 'everywhere';
  readonly to: Place | 'everywhere';
  /** Fraction of the packets, above 0 and at most 1. Default: all. */
  readonly share?: number;
  /** Answers each TCP packet with a reset, as a firewall that rejects does. */
  readonly isRejected?: boolean;
}

/** Drops all packets between two places. */
export function bothWays(a: Loss['from'], b: Loss['from']): readonly Loss[] {
  return [
    { from: a, to: b },
    { from: b, to: a },
  ];
}

/** Builds the router's firewall rules for these losses, in iptables-restore format. */
export function firewallFor(losses: readonly Loss[], addressOf: (place: Place) => string): string {
  const rules = losses.flatMap(({ from, to, share = 1, isRejected = false }) => {
    const source = from === 'everywhere' ? '' : ` -s ${addressOf(from)}`;
    const target = to === 'everywhere' ? '' : ` -d ${addressOf(to)}`;
    const chance = share < 1 ? ` -m statistic --mode random --probability ${share}` : '';
    const rule = `-A FORWARD${source}${target}${chance}`;
    const reject = `${rule} -p tcp -j REJECT --reject-with tcp-reset`;
    return [...(isRejected ? [reject] : []), `${rule} -j DROP`];
  });
  return [
    '*filter',
    ':INPUT ACCEPT [0:0]',
    ':FORWARD ACCEPT [0:0]',
    ':OUTPUT ACCEPT [0:0]',
    // ICMP "unreachable" messages would reveal a cut that must be silent.
    '-A OUTPUT -p icmp -j DROP',
    ...rules,
    'COMMIT',
    '',
  ].join('\n');
}
