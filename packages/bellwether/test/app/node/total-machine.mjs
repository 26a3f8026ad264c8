// A program's state machine, and the module for `--state-machines`.
import { jsonCodec, jsonRestore, jsonSnapshot } from '@bellwether/cluster';

export function stateMachineFor(name) {
  if (name !== 'total') return undefined;
  let total = 0;
  return {
    codec: jsonCodec(),
    apply: (amount) => (total += amount),
    snapshot: () => jsonSnapshot(total),
    restore: () => jsonRestore((state) => (total = state)),
  };
}
