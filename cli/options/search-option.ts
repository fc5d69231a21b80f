/** The `--search` option of the commands that print a list. */

import { Option } from "commander";
import type { CommonOptions } from "../session.ts";

export interface SearchOptions extends CommonOptions {
  readonly search?: string;
}

/** `entries` completes "only the … contains this text". */
export function searchOption(entries: string): Option {
  return new Option("--search <text>", `list only the ${entries} contains this text, in upper or lower case`);
}
