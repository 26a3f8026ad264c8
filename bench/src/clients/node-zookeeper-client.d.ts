/** The package has no types. These cover what the benchmarks use. */
declare module 'node-zookeeper-client' {
  type Callback<T = never> = (error: Error | null, value?: T) => void;
  interface Client {
    once(event: 'connected', listener: () => void): void;
    connect(): void;
    close(): void;
    create(path: string, data: Buffer, callback: Callback): void;
    create(path: string, data: Buffer, mode: number, callback: Callback<string>): void;
    getChildren(path: string, callback: Callback<string[]>): void;
    remove(path: string, version: number, callback: Callback): void;
    getData(path: string, callback: Callback): void;
    getData(path: string, watcher: () => void, callback: Callback<Buffer>): void;
    setData(path: string, data: Buffer, version: number, callback: Callback): void;
  }
  interface Package {
    createClient(servers: string, options?: { readonly sessionTimeout?: number }): Client;
  }
  const zookeeper: Package;
  export default zookeeper;
}
