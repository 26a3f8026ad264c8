import { once } from 'node:events';
import { connect } from 'node:net';
import { poll } from '@bellwether/testbed';
import type { Address, Application, Installation } from './application.ts';
import { call } from './http.ts';
import { type Machines, WAIT_MS_MAX } from './machines.ts';
import { PORTS } from './replicas.ts';

export interface Place {
  readonly machines: Machines;
  readonly application: Application;
  readonly installation: Installation;
}

/** Runs the program without Bellwether in a host's working directory, for as long as `use` does. */
export async function whileAlone<T>(
  { machines, application, installation }: Place,
  host: number,
  use: (address: Address) => Promise<T>,
): Promise<T> {
  const address = { host: machines.network.addressOf(host), port: PORTS.program };
  const program = machines.processOn(host, 'alone', installation.commandFor(address));
  program.start();
  const ask = (): Promise<true | undefined> => {
    program.assertRunning();
    return probe(address, application.readyPath).catch(() => undefined);
  };
  await poll(`${application.name} is ready`, WAIT_MS_MAX, ask, 100);
  const result = await use(address);
  await program.stop();
  return result;
}

async function probe(address: Address, readyPath: string | undefined): Promise<true> {
  if (readyPath !== undefined) return call(address, readyPath).then(() => true);
  const socket = connect(address);
  await once(socket, 'connect');
  socket.destroy();
  return true;
}
