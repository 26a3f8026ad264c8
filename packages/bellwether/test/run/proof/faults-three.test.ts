import { describeFaults } from './faults.ts';

describeFaults('three replicas');
