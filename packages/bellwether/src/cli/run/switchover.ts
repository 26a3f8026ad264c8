import { connectToCluster } from '../../app/index.ts';
import { UserError } from '../../common/user-error.ts';
import type { Metadata } from '../../run/shared-state.ts';
import { switchOver } from '../../run/switchover.ts';
import { replicasOf, rethrowForUser, type TimedAppOptions } from '../app/app-link.ts';
import { jsonForTerminal, nameForTerminal } from '../keys/text.ts';

export interface SwitchoverFlags extends TimedAppOptions {
  readonly json: boolean;
}

/** @throws UserError */
export async function runSwitchover(target: string | undefined, flags: SwitchoverFlags) {
  const { discovery, name, tls, connectTimeoutMs } = (await replicasOf(flags)).options;
  const options = { discovery, name, tls, connectTimeoutMs, log: false as const };
  const app = await connectToCluster<Metadata | undefined>(options).catch(rethrowForUser);
  const print = (text: string): void => void process.stdout.write(`${nameForTerminal(text)}\n`);
  try {
    const onProgress = flags.json ? () => undefined : print;
    const result = await switchOver(app, { target, timeoutMs: flags.timeout, onProgress });
    if (flags.json) process.stdout.write(`${jsonForTerminal(result, 2)}\n`);
    else print(`The program ${result.hasMoved ? 'is ready' : 'is already'} on ${result.to}.`);
  } catch (error) {
    if (!(error instanceof UserError)) rethrowForUser(error);
    throw new UserError(nameForTerminal(error.message), error.exitCode);
  } finally {
    await app.close();
  }
}
