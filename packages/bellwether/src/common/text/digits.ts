/** Separates thousands. `toLocaleString` would load locale data, which costs a process 7 MB. */
function thousands(value: number): string {
  return String(value).replace(/\d+/, (whole) => whole.replace(/\B(?=(\d{3})+$)/g, ','));
}

/** Three significant digits; large numbers with thousands separated, huge ones as powers of ten. */
export function digits(value: number): string {
  if (value === Infinity) return 'infinitely many';
  if (value !== 0 && (Math.abs(value) >= 1e7 || Math.abs(value) < 1e-3)) {
    return value.toExponential(1).replace('e+', 'e');
  }
  return thousands(Number(value.toPrecision(3)));
}
