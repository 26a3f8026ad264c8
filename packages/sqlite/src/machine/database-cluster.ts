import type { Cluster } from '@bellwether/cluster';
import type { Outcome } from '../sql/writer.ts';
import type { DatabaseCommand } from './commands.ts';
import type { Query } from './database-machine.ts';

export type DatabaseCluster = Cluster<DatabaseCommand, Outcome, Query>;
