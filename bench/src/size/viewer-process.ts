// The browsers, in their own process: their work would otherwise delay the measured client.
import { serveTasks } from '@bellwether/testbed/tasks';
import { openDashboards } from '../dashboards.ts';

const adminHost = process.argv[2]!;
let close = (): void => undefined;

const TASKS = {
  /** Sets the number of open dashboards. A failure of one ends this process. */
  keepOpen(count: number): void {
    close();
    close = openDashboards([adminHost], count, (error) => {
      throw error;
    });
  },
};

export type Tasks = typeof TASKS;

serveTasks(TASKS);
