import './tokens.css';
import './elements.css';
import './parts.css';

export { Button } from './button.tsx';
export { Choice } from './choice.tsx';
export { mount } from './mount.tsx';
export { Notice } from './notice.tsx';
export { Panel } from './panel.tsx';
export { Tag } from './tag.tsx';
export type { Tone } from './tone.ts';
export { Top } from './top.tsx';
