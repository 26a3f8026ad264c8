// The browsers, in their own process: their work would otherwise delay the measured client.
import { openDashboards } from '../dashboards.ts';

const adminHost = process.argv[2]!;
let close = (): void => undefined;

// A message is the number of dashboards to keep open.
process.on('message', (count: number) => {
  close();
  close = openDashboards([adminHost], count, (error) => {
    throw error;
  });
});
process.on('disconnect', () => close());
