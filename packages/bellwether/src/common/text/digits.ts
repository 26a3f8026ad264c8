/** Three significant digits; large numbers with thousands separated, huge ones as powers of ten. */
export function digits(value: number): string {
  if (value === Infinity) return 'infinitely many';
  if (value !== 0 && (Math.abs(value) >= 1e7 || Math.abs(value) < 1e-3)) {
    return value.toExponential(1).replace('e+', 'e');
  }
  const text = Number(value.toPrecision(3));
  return text.toLocaleString('en-US', { maximumFractionDigits: 6 });
}
