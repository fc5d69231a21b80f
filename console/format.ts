/**
 * Formats numbers, sizes, times and lists in the user's locale. The functions read the `locale` signal, so components
 * that call them render again when the language changes.
 */

import { sizeText, statusSizeText } from "../client/display/sizes.ts";
import { locale } from "./state/preferences.ts";
import { periodOf } from "./state/rules/draft.ts";

const formats = new Map<string, Intl.NumberFormat>();

function number(value: number, options: Intl.NumberFormatOptions = {}): string {
  const key = `${locale.value} ${JSON.stringify(options)}`;
  let format = formats.get(key);
  if (format === undefined) {
    format = new Intl.NumberFormat(locale.value, options);
    formats.set(key, format);
  }
  return format.format(value);
}

export function count(value: number): string {
  return number(value);
}

/** A count with its noun, such as "1 file" or "2,000 files". */
export function counted(value: number, one: string, many = `${one}s`): string {
  return `${count(value)} ${value === 1 ? one : many}`;
}

/** Formats a size such as `47.1 KiB`. */
export function bytes(value: number): string {
  return sizeText(value, locale.value);
}

/** Formats a size that a node has rounded for a client, such as `~73 GiB`. */
export function roundedBytes(value: number): string {
  return statusSizeText(value, { sizesRounded: true }, locale.value);
}

/** `0.42` becomes `42 %`. */
export function percent(fraction: number): string {
  return number(Math.floor(fraction * 100) / 100, { style: "percent" });
}

export function milliseconds(value: number): string {
  if (value >= 1000) return `${number(value / 1000, { maximumSignificantDigits: 3 })} s`;
  return `${number(value, { maximumSignificantDigits: value >= 100 ? 3 : 2 })} ms`;
}

/** Formats the period of a rule exactly: `30 days`, or `36 hours` for 1.5 days. */
export function period(days: number): string {
  const { amount, unit } = periodOf(days);
  return number(amount, { style: "unit", unit, unitDisplay: "long" });
}

const steps = [
  ["day", 86_400],
  ["hour", 3600],
  ["minute", 60],
  ["second", 1],
] as const;

/** `3 minutes ago`. */
export function ago(time: string | number, now = Date.now()): string {
  const seconds = Math.round((new Date(time).getTime() - now) / 1000);
  const [unit, size] = steps.find(([, length]) => Math.abs(seconds) >= length) ?? ["second", 1];
  return new Intl.RelativeTimeFormat(locale.value, { numeric: "auto" }).format(Math.trunc(seconds / size), unit);
}

/** The time since `time`, rounded up to one unit of a minute or more: `3 minutes`, `2 days`. */
export function atMostSince(time: string, now = Date.now()): string {
  const seconds = Math.max(1, (now - Date.parse(time)) / 1000);
  const [unit, size] = steps.slice(0, -1).find(([, length]) => seconds >= length) ?? ["minute", 60];
  return number(Math.ceil(seconds / size), { style: "unit", unit, unitDisplay: "long" });
}

const timeFormats = new Map<string, Intl.DateTimeFormat>();

/** Caches the formatters, because scrolling a long list formats hundreds of times at once. */
function time(value: string | number | Date, options: Intl.DateTimeFormatOptions): string {
  const key = `${locale.value} ${JSON.stringify(options)}`;
  let format = timeFormats.get(key);
  if (format === undefined) timeFormats.set(key, (format = new Intl.DateTimeFormat(locale.value, options)));
  return format.format(new Date(value));
}

export function dateTime(value: string | number): string {
  return time(value, { dateStyle: "medium", timeStyle: "medium" });
}

export function dayAndMinute(value: string): string {
  return time(value, { dateStyle: "medium", timeStyle: "short" });
}

export function isToday(value: string | number, now = Date.now()): boolean {
  return new Date(value).toDateString() === new Date(now).toDateString();
}

/** Returns the time of day for today's timestamps, and the date for all others. */
export function shortTime(value: string | number, now = Date.now()): string {
  return time(value, isToday(value, now) ? { timeStyle: "short" } : { dateStyle: "medium" });
}

export function clockTime(value: string | number): string {
  return time(value, { timeStyle: "medium" });
}

/** `n1, n2 and n3`. */
export function list(items: readonly string[]): string {
  return new Intl.ListFormat(locale.value).format(items);
}
