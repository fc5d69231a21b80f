/** Keeps values across a reload, until the tab is closed. No other tab sees them. */

import { baseUrl } from "./base-url.ts";

/** A proxy may serve several clusters under the paths of one origin. */
function keyOf(name: string): string {
  return `deposito ${baseUrl} ${name}`;
}

export function recall<Value>(name: string): Value | undefined {
  const text = sessionStorage.getItem(keyOf(name));
  return text === null ? undefined : (JSON.parse(text) as Value);
}

export function remember(name: string, value: unknown): void {
  try {
    sessionStorage.setItem(keyOf(name), JSON.stringify(value));
  } catch {
    // The storage is full. The page works without the value, and only a reload loses it.
  }
}

export function forget(name: string): void {
  sessionStorage.removeItem(keyOf(name));
}
