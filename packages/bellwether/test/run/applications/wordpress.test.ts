import { describeApplication } from './suite.ts';
import { wordpress } from './wordpress.ts';

describeApplication(wordpress('auto'));
