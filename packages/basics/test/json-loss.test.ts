import { runInNewContext } from 'node:vm';
import { expect, it } from 'vitest';
import { describeJsonLoss } from '../src/json-loss.ts';

class Price {
  readonly #cents = 1;
  get cents(): number {
    return this.#cents;
  }
}

class Order {
  readonly id = 1;
  readonly describe = (): string => `order ${this.id}`;
}

it.each<[unknown, string]>([
  [{ a: [1, { b: new Map([[1, 2]]) }] }, '.a[1].b is an instance of Map'],
  [Object.assign(new TypeError('late'), { code: 1 }), ' is an instance of TypeError'],
  [runInNewContext('({ a: new Set([1]) })'), '.a is an instance of Set'],
  [{ toJSON: () => [new Set([1])] }, '[0] is an instance of Set'],
  [{ user: Promise.resolve() }, '.user is an instance of Promise'],
  [new ArrayBuffer(1), ' is an instance of ArrayBuffer'],
  [new Price(), ' is an instance of Price'],
  [{ 'a\nb': Infinity }, '["a\\nb"] is Infinity'],
  [new Date(NaN), ' is an invalid Date'],
  [{ done() {} }, '.done is a function'],
])('names the part that JSON loses (%#)', (value, loss) => {
  expect(describeJsonLoss(value)).toContain(`value${loss}, `);
});

it('accepts values whose contents are stored', () => {
  const converted = Object.assign(new Set([1]), { toJSON: () => [1] });
  const plain = [{}, [], null, { a: undefined }, Object.create(null), runInNewContext('({})')];
  const instances = [new Date(), new URL('a:b'), Buffer.of(1), new Order(), Object(1), converted];
  const deep: unknown = JSON.parse('['.repeat(3_000) + ']'.repeat(3_000));
  expect(describeJsonLoss([plain, instances, deep])).toBeUndefined();
});
