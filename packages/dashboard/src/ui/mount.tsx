import { render, type ComponentChild } from 'preact';
import { applyScheme } from './scheme.ts';

/** Renders a page. */
export function mount(page: ComponentChild): void {
  applyScheme();
  render(page, document.querySelector('#app')!);
}
