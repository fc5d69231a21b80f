/** Formats sizes for the console and the command line, so that both show a file with the same number and unit. */

const units = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"] as const;

/** Formats a byte count, such as `47.1 KiB`. */
export function sizeText(bytes: number, locale: string): string {
  const power = bytes < 1024 ? 0 : Math.min(units.length - 1, Math.floor(Math.log2(bytes) / 10));
  const value = bytes / 1024 ** power;
  const digits = power === 0 || value >= 100 ? 0 : 1;
  return `${numberFormat(locale, digits).format(value)} ${units[power]}`;
}

/** Cached, because creating a formatter takes as long as sending a small file. */
const formats = new Map<string, Intl.NumberFormat>();

function numberFormat(locale: string, digits: number): Intl.NumberFormat {
  const key = `${locale} ${digits}`;
  const cached = formats.get(key);
  if (cached !== undefined) return cached;
  const format = new Intl.NumberFormat(locale, { maximumFractionDigits: digits, minimumFractionDigits: digits });
  formats.set(key, format);
  return format;
}
