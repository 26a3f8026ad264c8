import { describeFaults } from './faults.ts';

describeFaults('two replicas and a witness');
