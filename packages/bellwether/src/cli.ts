#!/usr/bin/env node
// Programs find this file beside the resolved package, so it stays in the directory of index.ts.
await import('#cli');
