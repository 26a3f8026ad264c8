import { mount } from '../ui/index.ts';
import { Page } from './page.tsx';
import './playground.css';

mount(<Page />);
