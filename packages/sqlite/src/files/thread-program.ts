/* The program of an SQL thread, and its messages. */

export type Access = 'read' | 'write';

/** A thread has at most one connection. */
export type Request =
  /** Opens the file, runs the script, and closes the file. */
  | { readonly type: 'job'; readonly file: string; readonly script: string }
  | { readonly type: 'open'; readonly file: string; readonly access: Access }
  | { readonly type: 'exec'; readonly scripts: readonly string[] }
  | { readonly type: 'query'; readonly sql: string }
  | { readonly type: 'declare'; readonly name: string }
  | { readonly type: 'copy'; readonly file: string }
  | { readonly type: 'close' };

export interface Failure {
  readonly message: string;
  readonly code: unknown;
  readonly errcode: unknown;
  /** The position of the script that failed. */
  readonly at?: number;
}

export type Reply = { readonly rows: unknown[][] } | { readonly failure: Failure };

/** Each optional method belongs to one of the two drivers. */
interface Database {
  exec(script: string): unknown;
  prepare(sql: string): { all(): object[] };
  function(name: string, options: object, body: () => never): unknown;
  close(): unknown;
  backup?(file: string): Promise<unknown>;
  unsafeMode?(on: boolean): unknown;
  enableDefensive?(on: boolean): unknown;
}

/** It runs from its source text, so it uses no outer names, nor syntax that may need a helper. */
export function serveRequests(): void {
  const { parentPort, workerData } = process.getBuiltinModule('worker_threads');
  const name = workerData as string;
  const builtIn = name === 'node:sqlite' ? Object(process.getBuiltinModule(name)) : undefined;
  const Driver: new (file: string, options?: object) => Database = builtIn
    ? builtIn.DatabaseSync
    : process.getBuiltinModule('module').createRequire(name)(name);
  // better-sqlite3 loads its addon on first use. If that fails, the thread must end.
  new Driver(':memory:').close();
  let database: Database;
  parentPort!.on('message', (request: Request) => {
    let at = 0;
    let rows: unknown[][] = [];
    void new Promise((resolve) => {
      if (request.type === 'job' || request.type === 'open') {
        // The drivers would create a missing file.
        process.getBuiltinModule('fs').statSync(request.file);
        const readOnly = request.type === 'open' && request.access === 'read';
        database = new Driver(request.file, builtIn ? { readOnly } : { readonly: readOnly });
        database.unsafeMode?.(true);
        database.enableDefensive?.(false);
      }
      try {
        if (request.type === 'job') database.exec(request.script);
        else if (request.type === 'exec') {
          for (; at < request.scripts.length; at++) database.exec(request.scripts[at]!);
        } else if (request.type === 'query') {
          rows = database.prepare(request.sql).all().map(Object.values);
        } else if (request.type === 'declare') {
          database.function(request.name, { deterministic: true, varargs: true }, () => {
            throw Object.assign(new Error('a function is missing'), { code: 'SQLITE_ERROR' });
          });
        } else if (request.type === 'copy') {
          resolve(
            builtIn ? builtIn.backup(database, request.file) : database.backup!(request.file),
          );
        }
      } finally {
        if (request.type === 'job' || request.type === 'close') database.close();
      }
      resolve(undefined);
    }).then(
      () => parentPort!.postMessage({ rows }),
      ({ message, code, errcode }: Failure) =>
        parentPort!.postMessage({ failure: { message, code, errcode, at } }),
    );
  });
}
