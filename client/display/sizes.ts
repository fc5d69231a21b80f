/** Formats sizes for the console and the command line, so that both show a file with the same number and unit. */

const units = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"] as const;

const digitOptions = {
  whole: { maximumFractionDigits: 0 },
  tenths: { maximumFractionDigits: 1, minimumFractionDigits: 1 },
  rough: { maximumSignificantDigits: 2 },
} as const;
type Digits = keyof typeof digitOptions;

/** Formats a byte count, such as `47.1 KiB`. */
export function sizeText(bytes: number, locale: string): string {
  const power = powerOf(bytes);
  const value = bytes / 1024 ** power;
  return `${numberFormat(locale, power === 0 || value >= 100 ? "whole" : "tenths").format(value)} ${units[power]}`;
}

function powerOf(bytes: number): number {
  return bytes < 1024 ? 0 : Math.min(units.length - 1, Math.floor(Math.log2(bytes) / 10));
}

/** The part of the cluster's status that says whether its sizes are exact. */
interface Rounding {
  readonly sizesRounded?: boolean | undefined;
}

/** A node rounds the sizes that it reports to a client down to this step, and to two significant digits. */
const roundingStepBytes = 1e6;

/**
 * Formats a size from the cluster's status, or the sum of `parts` such sizes. A rounded size is shown as a bound
 * (`< 2 MiB`) or an estimate (`~110 MiB`), because a rounded zero does not mean that nothing is stored.
 */
export function statusSizeText(bytes: number, { sizesRounded }: Rounding, locale: string, parts = 1): string {
  if (sizesRounded !== true || parts === 0) return sizeText(bytes, locale);
  if (bytes < 10 * parts * roundingStepBytes)
    return `< ${Math.ceil((bytes + parts * roundingStepBytes) / 1024 ** 2)} MiB`;
  const power = powerOf(bytes);
  return `~${numberFormat(locale, "rough").format(bytes / 1024 ** power)} ${units[power]}`;
}

interface NodeUsage {
  readonly bytes: number | null;
  readonly replicas: { readonly present: number };
}

/** Formats the space that these nodes use together. */
export function usedText(nodes: readonly NodeUsage[], rounding: Rounding, locale: string): string {
  const sizes = nodes.flatMap(({ bytes, replicas }) => (replicas.present > 0 || (bytes ?? 0) > 0 ? (bytes ?? 0) : []));
  const total = sizes.reduce((sum, bytes) => sum + bytes, 0);
  return statusSizeText(total, rounding, locale, sizes.length);
}

/** Cached, because creating a formatter takes as long as sending a small file. */
const formats = new Map<string, Intl.NumberFormat>();

function numberFormat(locale: string, digits: Digits): Intl.NumberFormat {
  const key = `${locale} ${digits}`;
  const cached = formats.get(key);
  if (cached !== undefined) return cached;
  const format = new Intl.NumberFormat(locale, digitOptions[digits]);
  formats.set(key, format);
  return format;
}
