import { describePatience } from './patience.ts';

describePatience('three replicas');
