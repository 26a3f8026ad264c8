export { poll } from '@bellwether/testbed';
