import { describePatience } from './patience.ts';

describePatience('two replicas and a witness');
