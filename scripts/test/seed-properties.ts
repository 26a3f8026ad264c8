// Runs before each test file: property tests try the same cases in every run.
import * as fc from 'fast-check';

const text = process.env['PROPERTY_SEED'] ?? '1';
if (!/^(?:-?\d+|random)$/.test(text)) {
  throw new Error(`PROPERTY_SEED is "${text}": give a whole number, or "random"`);
}
if (text !== 'random') fc.configureGlobal({ seed: Number(text) });
