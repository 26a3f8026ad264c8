/* The C library of this process, through `node:ffi`. Only the files of this directory call it. */
import type * as Ffi from 'node:ffi';
import { getSystemErrorName } from 'node:util';

let loaded: { readonly ffi: typeof Ffi; readonly library: Ffi.DynamicLibrary } | undefined;

/** It is loaded at the first call, without the warning that would end up in the program's log. */
export function foreign(): NonNullable<typeof loaded> {
  if (loaded !== undefined) return loaded;
  const { emitWarning } = Object.getOwnPropertyDescriptors(process);
  process.emitWarning = () => undefined;
  try {
    const ffi = process.getBuiltinModule('node:ffi');
    return (loaded = { ffi, library: new ffi.DynamicLibrary(null) });
  } finally {
    Object.defineProperty(process, 'emitWarning', emitWarning);
  }
}

/** Declares a function, which is looked up at its first call. */
export function declare<
  const R extends Ffi.ReturnType,
  const P extends readonly Ffi.ArgumentType[],
>(name: string, result: R, ...parameters: P): Ffi.CallbackFunction<R, P> {
  let call: Ffi.CallbackFunction<R, P> | undefined;
  return (...values) => {
    call ??= foreign().library.getFunction(name, {
      return: result,
      arguments: parameters,
    }) as Ffi.CallbackFunction<R, P>;
    return call(...values);
  };
}

const errnoLocation = declare('__errno_location', 'pointer');

/** The code of the latest failed call, such as EAGAIN. Ask for it before any other call. */
export const lastError = (): string => getSystemErrorName(-foreign().ffi.getInt32(errnoAddress));

let errnoAddress = 0n;

/** Declares a system call, which returns -1 if it fails. */
export function declareCall<const P extends readonly Ffi.ArgumentType[]>(
  name: string,
  ...parameters: P
): Ffi.CallbackFunction<'i32', P> {
  const call = declare(name, 'i32', ...parameters);
  return (...values) => {
    // Looking it up after a failure could change it.
    errnoAddress ||= errnoLocation();
    return call(...values);
  };
}

/** Returns the result of a system call. @throws an error like those of `node:fs` */
export function checked(syscall: string, result: number): number {
  if (result !== -1) return result;
  const code = lastError();
  throw Object.assign(new Error(`${code}: ${syscall} has failed`), { code, syscall });
}
