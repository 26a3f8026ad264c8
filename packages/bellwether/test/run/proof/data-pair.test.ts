import { describeDataFaults } from './data/faults.ts';

describeDataFaults('two replicas and a witness', 'a secret');
