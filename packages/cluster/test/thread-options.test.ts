import { expect, it } from 'vitest';
import { threadOptions } from '../src/shared/channel/thread-options.ts';

it('leaves out preloads, loaders and whatever else describes the program', () => {
  const execArgv = ['--input-type=module', '-r', 'agent', '--import=tsx', '--inspect', '-e', '1'];
  const env = { NODE_OPTIONS: '--require "/a --no-warnings b.js"', BELLWETHER_DNS: '127.0.0.1' };
  expect(threadOptions({ execArgv, env })).toEqual({
    execArgv: [],
    env: { BELLWETHER_DNS: '127.0.0.1' },
  });
});

it('keeps permissions and network settings, those of the command line last', () => {
  const NODE_OPTIONS = String.raw`--dns_result_order ipv4first  --allow-fs-read="/my \"data\""`;
  const execArgv = ['--permission', '--allow-fs-write', '/data', '--tls-min-v1.3'];
  expect(threadOptions({ execArgv, env: { NODE_OPTIONS } }).execArgv).toEqual([
    '--dns-result-order=ipv4first',
    '--allow-fs-read=/my "data"',
    '--permission',
    '--allow-fs-write=/data',
    '--tls-min-v1.3',
  ]);
});
