/** The meaning of a colour. The text must convey it too. */
export type Tone = 'plain' | 'accent' | 'good' | 'warn' | 'bad';
