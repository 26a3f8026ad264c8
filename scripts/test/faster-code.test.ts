import { expect, test } from 'vitest';
import { withConstantBindings, withFetchedBuiltins, withPlainMembers } from '../faster-code.mjs';

const load = (code: string): Promise<object> =>
  import(`data:text/javascript,${encodeURIComponent(code)}`) as Promise<object>;

test('members of one name stay apart: public and private, above and below, outside and inside', async () => {
  const code = `
    const text = 'é, 🐑 and #x';
    class Base {
      x = 1;
      #x = 2;
      static #count = 3;
      get #twice() { return 2 * this.#x; }
      #add(other) { return this.#x + other?.#x; }
      ofBase() { return [this.x, this.#twice, this.#add(this), Base.#count]; }
    }
    class Derived extends Base {
      #x = 5;
      #y = 6;
      inner() {
        const outer = this;
        return new (class { #x = 7; read() { return [this.#x, outer.#y]; } })().read();
      }
      all() { return [...this.ofBase(), this.#x, ...this.inner(), text]; }
    }
    export const all = new Derived().all();`;
  const plain = withPlainMembers(code);
  expect(plain.match(/#/g)).toHaveLength(1);
  expect({ ...(await load(plain)) }).toEqual({ all: [1, 4, 4, 3, 5, 7, 6, 'é, 🐑 and #x'] });
});

test.each([
  ['class A { #x; static is(a) { return #x in a; } }', '"#x in" has no plain form'],
  ['const B = class extends Object { #x; };', 'a subclass with private members needs a name'],
])('refuses what would mean something else: %s', (code, message) => {
  expect(() => withPlainMembers(code)).toThrow(message);
});

test('classes become constants, and a variable that is exported stays one', async () => {
  const constant = withConstantBindings(`
    var Counter = class { next() { return (count += STEP); } };
    var count = 0;
    const STEP = 2;
    export { Counter as a, Counter as b, STEP, count };`);
  expect(constant).toContain('const Counter = class');
  expect(constant).toContain('STEP$exported as STEP');
  type Counter = new () => { next(): number };
  const module = (await load(constant)) as { a: Counter; b: Counter };
  expect(module.a).toBe(module.b);
  expect(new module.a().next()).toBe(2);
  expect(module).toMatchObject({ STEP: 2, count: 2 });
});

test("Node.js's modules are fetched, and others stay imported", async () => {
  const fetched = withFetchedBuiltins(`
    import path, { sep, join as joined, default as again } from 'node:path';
    import { EOL } from 'os';
    import { other } from 'data:text/javascript,export const other = 1';
    export const all = [path.sep === sep, again === path, joined('a'), EOL.at(-1), other];`);
  expect(fetched.match(/import /g)).toHaveLength(1);
  expect({ ...(await load(fetched)) }).toEqual({ all: [true, true, 'a', '\n', 1] });
  expect(() => withFetchedBuiltins("import * as os from 'node:os';")).toThrow('by names');
});
