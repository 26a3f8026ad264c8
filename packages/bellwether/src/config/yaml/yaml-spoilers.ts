import type { Findings } from '../findings.ts';
import { reportTemplate } from '../slips.ts';

/**
 * Looks in a file that is no YAML for lines that can't be any, and names them as the cause. A
 * parser finds the mistake where it stumbles, often lines behind.
 *
 * @returns whether there are such lines
 */
export function reportSpoilers(text: string, file: string, findings: Findings): boolean {
  let isFound = false;
  for (const [at, line] of text.split('\n').entries()) {
    const place = { file, line: at + 1, column: line.search(/\S|$/) + 1 };
    const code = line.replace(/(^|\s)#.*$/, '').trim();
    if (code === '') continue;
    // The rest of the line may hold a password.
    if (reportTemplate(code, place, 'this line is of a template', findings)) isFound = true;
    else if (/^ *\t/.test(line)) {
      findings.error(place, 'a tab indents this line', 'YAML takes spaces only');
      isFound = true;
    } else if (code.startsWith('```')) {
      findings.error(place, `"${code}" is of Markdown`, 'remove it');
      isFound = true;
    }
  }
  return isFound;
}
