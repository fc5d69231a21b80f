/** Reads a size that a person has typed, with a decimal point or a decimal comma. */

const sizePattern = /^(\d+(?:[.,]\d+)?) ?(?:([KMGTP])(i)?B?|B)?$/i;

/**
 * Parses `4096`, `4K`, `4KiB`, `1.5 MiB` or `1,5GB` into bytes. Returns undefined for invalid or ambiguous input.
 * `K` and `KB` stand for `kilo` bytes, and `KiB` always for 1024.
 */
export function parseSize(text: string, { kilo = 1024, round = Math.round } = {}): number | undefined {
  const [, digits, letter = " ", binary] = sizePattern.exec(text.trim()) ?? [];
  if (digits === undefined || twoReadings(text) !== undefined) return undefined;
  const amount = Number(digits.replace(",", "."));
  // Whoever writes 1.5 has left out the unit. A script that computes bytes may pass 858993459.2.
  if (letter === " " && amount < 1024 && !Number.isInteger(amount)) return undefined;
  const bytes = round(amount * (binary === undefined ? kilo : 1024) ** " KMGTP".indexOf(letter.toUpperCase()));
  // 0 often means no limit.
  return bytes === 0 && amount > 0 ? undefined : bytes;
}

/**
 * `1.500MB` is one and a half in the United States and fifteen hundred in Brazil, and `1,500MB` the other way round.
 * For such a number with any unit, returns both readings in forms that have one meaning: `1500MB` and `1.5MB`.
 */
export function twoReadings(text: string): readonly [string, string] | undefined {
  const [, whole, fraction = "", unit] = /^([1-9]\d{0,2})[.,](\d{3}) ?([a-z]*)$/i.exec(text.trim()) ?? [];
  if (whole === undefined) return undefined;
  const decimal = fraction.endsWith("0") ? Number(`${whole}.${fraction}`) : `${whole}.${fraction}0`;
  return [`${whole}${fraction}${unit}`, `${decimal}${unit}`];
}

/**
 * For the settings of a server, which must keep starting with `1.500GB` as one and a half. Returns the text in a form
 * with that one meaning, and warns if it had another.
 */
export function keepDecimalPoint(setting: string, text: string, warn: (warning: string) => void): string {
  const [thousands, decimal] = twoReadings(text) ?? [];
  if (decimal === undefined || !/\..*[KMGTP]/i.test(text)) return text;
  warn(`${setting} is ${text.trim()}, which is read as ${decimal}, not as ${thousands}: write the one that you mean`);
  return decimal;
}

/** What to write instead of `text`, such as `1500MB or 1.5MB`, or else `examples`. */
export function sizeAdvice(text: string, examples: string): string {
  const readings = twoReadings(text);
  return readings === undefined ? examples : `${readings.join(" or ")}, because ${text.trim()} can mean either`;
}
