/*
 * Calls of several requests share batches, timers and sockets, and those have the AsyncLocalStorage
 * context of whichever request began them. A user's callback must see that of its own caller.
 */
import { AsyncResource } from 'node:async_hooks';
import type { EventEmitter } from 'node:events';

/** Returns a function that calls `callback` in the present context, faster than `AsyncResource.bind`. */
export function inCallersContext<This, Values extends unknown[], Result>(
  callback: (this: This, ...values: Values) => Result,
): (this: This, ...values: Values) => Result {
  const resource = new AsyncResource('bellwether');
  return function (...values) {
    return resource.runInAsyncScope(callback, this, ...values);
  };
}

type Listener = (...values: unknown[]) => unknown;
type Adder = (event: string | symbol, listener: Listener) => EventEmitter;

/** Makes each later listener of this emitter run in the context in which it was added. */
export function keepListenersContexts(given: object): void {
  const emitter = given as EventEmitter;
  const adder = (add: Adder, times: 'once' | 'always'): PropertyDescriptor => ({
    configurable: true,
    writable: true,
    value(event: string | symbol, listener: Listener) {
      if (typeof listener !== 'function') return add(event, listener);
      const call = inCallersContext(listener);
      let isSpent = false;
      const wrapper: Listener = (...values) => {
        if (isSpent) return undefined;
        isSpent = times === 'once';
        if (isSpent) emitter.removeListener(event, wrapper);
        return call.apply(emitter, values);
      };
      // With this field, `off` and `listeners` know the wrapper by the user's function.
      return add(event, Object.assign(wrapper, { listener }));
    },
  });
  const [append, prepend] = [emitter.on.bind(emitter), emitter.prependListener.bind(emitter)];
  Object.defineProperties(emitter, {
    on: adder(append, 'always'),
    addListener: adder(append, 'always'),
    once: adder(append, 'once'),
    prependListener: adder(prepend, 'always'),
    prependOnceListener: adder(prepend, 'once'),
  });
}
