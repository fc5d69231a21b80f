/** Formats durations, times and long names for CLI output. */

/** Shortens a name to `maxLength` by cutting off its start: `…/2026/cat.jpg`. */
export function truncateStart(name: string, maxLength: number): string {
  const characters = Array.from(name);
  return characters.length <= maxLength ? name : `…${characters.slice(1 - Math.max(2, maxLength)).join("")}`;
}

/** `12 s`, `3:07 min`, `2:15 h`. */
export function durationText(seconds: number): string {
  const rounded = Math.ceil(seconds);
  const padded = (value: number) => String(value).padStart(2, "0");
  if (rounded < 60) return `${rounded} s`;
  if (rounded < 3600) return `${Math.floor(rounded / 60)}:${padded(rounded % 60)} min`;
  return `${Math.floor(rounded / 3600)}:${padded(Math.floor((rounded % 3600) / 60))} h`;
}

/** Formats an age in the largest unit that needs no rounding: `7 d`, `36 h`, `6 min`. */
export function ageText(seconds: number): string {
  const rounded = Math.round(seconds);
  const units = [
    ["d", 86_400],
    ["h", 3600],
    ["min", 60],
  ] as const;
  const [unit, length] = units.find(([, unitSeconds]) => rounded % unitSeconds === 0) ?? ["s", 1];
  return `${rounded / length} ${unit}`;
}

/** `2026-03-01 12:00`, in the local time zone. */
export function timeText(iso: string): string {
  const time = new Date(iso);
  const part = (value: number) => String(value).padStart(2, "0");
  const day = `${time.getFullYear()}-${part(time.getMonth() + 1)}-${part(time.getDate())}`;
  return `${day} ${part(time.getHours())}:${part(time.getMinutes())}`;
}

/** `2026-03-01 12:00:07`, in the local time zone. */
export function timeWithSeconds(iso: string): string {
  return `${timeText(iso)}:${String(new Date(iso).getSeconds()).padStart(2, "0")}`;
}
