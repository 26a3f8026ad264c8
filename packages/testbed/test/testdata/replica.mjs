import { serveTasks } from '@bellwether/testbed/tasks';

let id;

serveTasks({
  open: (place) => void (id = place.id),
  id: () => id,
  fail: (code) => Promise.reject(Object.assign(new Error('on request'), { code })),
  hang: () => new Promise(() => {}),
  exitSoon: (code) => void setImmediate(() => process.exit(code)),
});
