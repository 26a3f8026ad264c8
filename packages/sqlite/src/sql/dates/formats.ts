/** The formats of `strftime` whose fields are numbers of a fixed width. */
import { DAY_MS, dayOf, firstDayOf, HOUR_MS, MINUTE_MS } from './calendar.ts';
import { monthOf, newYearOf, weekdayOf } from './calendar.ts';

export type Format = (timeMs: number) => string;

/** Each field's text before its digits are filled in. */
const BLANKS: Readonly<Record<string, string>> = {
  Y: '0000',
  j: '000',
  w: '0',
  u: '0',
  f: '00.000',
};
const SHORTHANDS: Readonly<Record<string, string>> = {
  '%F': '%Y-%m-%d',
  '%T': '%H:%M:%S',
  '%R': '%H:%M',
};
const SUPPORTED = /^(?:%[YmdHMSfjwuUWFTR]|[ -$&-~]){1,64}$/;
const ZERO = 48;

/** Returns undefined for any other format. */
export function parseFormat(text: string): Format | undefined {
  if (!SUPPORTED.test(text)) return undefined;
  const fields: { letter: string; start: number; end: number }[] = [];
  const codes: number[] = [];
  const expanded = text.replace(/%[FTR]/g, (it) => SHORTHANDS[it]!);
  for (const [part, letter] of expanded.matchAll(/%(.)|./g)) {
    const start = codes.length;
    const end = codes.push(...Buffer.from(letter === undefined ? part : (BLANKS[letter] ?? '00')));
    if (letter === 'f')
      fields.push({ letter: 'S', start, end: start + 2 }, { letter, start: end - 3, end });
    else if (letter !== undefined) fields.push({ letter, start, end });
  }
  // Joining strings would cost more than the rest of the call.
  return (timeMs) => {
    const day = dayOf(timeMs);
    const month = monthOf(day);
    const dayMs = (timeMs - day * DAY_MS) | 0;
    for (const { letter, start, end } of fields) {
      let value = fieldOf(letter, month, day, dayMs);
      for (let at = end - 1; at >= start; at--, value = (value / 10) | 0)
        codes[at] = ZERO + (value % 10);
    }
    return String.fromCharCode(...codes);
  };
}

function fieldOf(letter: string, month: number, day: number, dayMs: number): number {
  switch (letter) {
    case 'Y':
      return (month / 12) | 0;
    case 'm':
      return (month % 12) + 1;
    case 'd':
      return day - firstDayOf(month) + 1;
    case 'H':
      return (dayMs / HOUR_MS) | 0;
    case 'M':
      return ((dayMs / MINUTE_MS) | 0) % 60;
    case 'S':
      return ((dayMs / 1000) | 0) % 60;
    case 'f':
      return dayMs % 1000;
    case 'j':
      return day - newYearOf(month) + 1;
    case 'w':
      return weekdayOf(day);
    case 'u':
      return weekdayOf(day) || 7;
    default: {
      const weekStart = day - weekdayOf(letter === 'U' ? day : day - 1);
      return ((weekStart - newYearOf(month) + 7) / 7) | 0;
    }
  }
}
