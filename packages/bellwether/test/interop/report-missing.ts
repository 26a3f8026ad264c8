import { REQUIREMENTS } from './requirements.ts';

/**
 * Before `npm run proof -- interop`: lists the tests that cannot run here, and how to enable them.
 */
export function setup(): void {
  const present = REQUIREMENTS.filter(({ missing }) => missing === undefined);
  const absent = REQUIREMENTS.filter(({ missing }) => missing !== undefined);
  const names = ['node-zookeeper-client', ...present.map(({ name }) => name)];
  console.log(`\ninterop: here are ${names.join(', ')}`);
  for (const { name, missing, howToGet } of absent) {
    console.log(`interop: skipped: ${name}: ${missing}\n         get it with: ${howToGet}`);
  }
  console.log('');
}
