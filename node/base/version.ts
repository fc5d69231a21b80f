/** The version of the running release, read from `package.json`. */

import { readFileSync } from "node:fs";

export const version: string = readVersion();

function readVersion(): string {
  // The built files are one folder deeper than the sources.
  const file = import.meta.url.endsWith(".ts") ? "../../package.json" : "../../../package.json";
  return (JSON.parse(readFileSync(new URL(file, import.meta.url), "utf8")) as { readonly version: string }).version;
}
