import { describeDataFaults } from './data/faults.ts';

describeDataFaults('three replicas', 'certificates');
