import { Command } from 'commander';
import { afterEach, describe, expect, test, vi } from 'vitest';
import {
  addTls,
  everyServerOption,
  SERVER_VARIABLE,
  serverOption,
  type ServerOptions,
} from '../../src/cli/server-option.ts';

function serversOf(option: ReturnType<typeof serverOption>, ...args: readonly string[]): unknown {
  const command = new Command().exitOverride().configureOutput({ writeErr: () => undefined });
  command.addOption(option).parse([...args], { from: 'user' });
  return command.opts<ServerOptions>().server;
}

describe('--server', () => {
  afterEach(() => void vi.unstubAllEnvs());

  test('takes servers from the command line, then the variable, then the default', () => {
    expect(serversOf(serverOption())).toEqual([{ host: '127.0.0.1', port: 2181 }]);
    vi.stubEnv(SERVER_VARIABLE, 'db1:1,[::1]:2');
    const named = [
      { host: 'db1', port: 1 },
      { host: '::1', port: 2 },
    ];
    expect(serversOf(serverOption())).toEqual(named);
    expect(serversOf(everyServerOption())).toEqual(named);
    expect(serversOf(serverOption(), '--server', 'db3:3')).toEqual([{ host: 'db3', port: 3 }]);
  });

  test("says that it ignores an application's variable, unless servers are named", async () => {
    vi.stubEnv('BELLWETHER_DISCOVERY', 'shop');
    using write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
    for (const args of [[], ['--server', '127.0.0.1:1']]) {
      const program = new Command();
      program.command('get').addOption(serverOption()).action(vi.fn());
      addTls(program);
      await program.parseAsync(['get', ...args], { from: 'user' });
      expect(write.mock.calls).toEqual([[expect.stringContaining('ignores BELLWETHER_DISCOVERY')]]);
    }
  });

  test('is required by commands that need every node', () => {
    expect(() => serversOf(everyServerOption())).toThrow(/--server <host:port,...>/);
  });

  test('shows its default in the help', () => {
    const help = new Command().addOption(serverOption()).helpInformation().replace(/\s+/g, ' ');
    expect(help).toContain('(default: 127.0.0.1:2181, env: BELLWETHER_SERVER)');
  });
});

test('a server without a port has the default port', () => {
  const parse = (text: string) => serverOption().parseArg?.(text, undefined);
  expect(parse('a,[::1],b:7')).toEqual([
    { host: 'a', port: 2181 },
    { host: '::1', port: 2181 },
    { host: 'b', port: 7 },
  ]);
  expect(() => parse('2181')).toThrow('host:port');
});
