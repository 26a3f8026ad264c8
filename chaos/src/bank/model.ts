/* The sequential specification of a bank. */
import type { Model } from '@bellwether/simulator/oracle';

export const ACCOUNTS = 5;
export const INITIAL_BALANCE = 100;

export interface Transfer {
  readonly id: number;
  readonly from: number;
  readonly to: number;
  readonly amount: number;
}

export interface Balances {
  readonly balances: readonly number[];
  /** The transfers so far. */
  readonly count: number;
}

export type Input = Transfer | 'read';

/** A read's balances, a transfer's number, or null for a transfer that was refused. */
export type Output = Balances | number | null;

const keyOf = ({ balances, count }: Balances): string => `${count}:${balances.join()}`;

export const BANK: Model<Balances, Input, Output> = {
  initial: { balances: Array.from({ length: ACCOUNTS }, () => INITIAL_BALANCE), count: 0 },
  keyOf,
  step(state, input, output) {
    if (input === 'read') return keyOf(output as Balances) === keyOf(state) ? state : undefined;
    const { from, to, amount } = input;
    if (state.balances[from]! < amount) return output === null ? state : undefined;
    if (output !== state.count + 1) return undefined;
    const change = (id: number): number => amount * (Number(id === to) - Number(id === from));
    return { balances: state.balances.map((balance, id) => balance + change(id)), count: output };
  },
};

export const hasTotal = ({ balances }: Balances): boolean =>
  balances.reduce((sum, balance) => sum + balance, 0) === ACCOUNTS * INITIAL_BALANCE;
