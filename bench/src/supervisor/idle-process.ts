// A replica that only joins its cluster. Arguments: the library's entry point, and a data directory.
import { pathToFileURL } from 'node:url';
import type * as Library from 'bellwether';

const { joinCluster } = (await import(pathToFileURL(process.argv[2]!).href)) as typeof Library;
await joinCluster({ dataDir: process.argv[3]!, replicaName: process.argv[4]! });
