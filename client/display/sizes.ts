/** Formats sizes for the console and the command line, so that both show a file with the same number and unit. */

const units = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"] as const;

/** Formats a byte count, such as `47.1 KiB`. */
export function sizeText(bytes: number, locale: string): string {
  const power = powerOf(bytes);
  const value = bytes / 1024 ** power;
  return `${numberText(value.toFixed(power === 0 || value >= 100 ? 0 : 1), locale)} ${units[power]}`;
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
  return `~${numberText(String(Number((bytes / 1024 ** power).toPrecision(2))), locale)} ${units[power]}`;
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

/** Filled in for the command's languages, because starting `Intl` would add a tenth to a short command. */
const marksByLocale = new Map([
  ["en", { group: ",", decimal: "." }],
  ["pt", { group: ".", decimal: "," }],
]);

/** Writes `1023.5` as the locale does, such as `1,023.5`. */
function numberText(digits: string, locale: string): string {
  let marks = marksByLocale.get(locale);
  if (marks === undefined) {
    const parts = new Intl.NumberFormat(locale).formatToParts(1000.5);
    const markOf = (kind: string) => parts.find(({ type }) => type === kind)?.value ?? "";
    marks = { group: markOf("group"), decimal: markOf("decimal") };
    marksByLocale.set(locale, marks);
  }
  return digits.replace(".", marks.decimal).replaceAll(/\B(?=(?:\d{3})+\b)/g, marks.group);
}
