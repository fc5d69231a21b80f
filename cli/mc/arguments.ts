/**
 * Splits a command line as MinIO's client does. Node's `parseArgs` cannot: it takes `-abc` for three flags, and so
 * finds flags inside a secret that starts with `-`.
 */

import type { ParseArgsOptionsConfig } from "node:util";

export interface Flag {
  /** As it was written, without `=VALUE`. */
  readonly text: string;
  /** The long name; undefined if the flag is unknown. */
  readonly name: string | undefined;
  readonly value: string | undefined;
  /** Its place among all arguments, from 1. */
  readonly position: number;
  readonly wordsBefore: number;
}

export interface Arguments {
  readonly flags: readonly Flag[];
  /** The command's words and its operands. */
  readonly words: readonly string[];
}

export function splitArguments(args: readonly string[], options: ParseArgsOptionsConfig): Arguments {
  const flags: Flag[] = [];
  const words: string[] = [];
  const rest = args.entries();
  for (const [index, arg] of rest) {
    if (arg === "--") return { flags, words: [...words, ...args.slice(index + 1)] };
    const [, text, inline] = /^(-.[^=]*)(?:=(.*))?$/s.exec(arg) ?? [];
    if (text === undefined) {
      words.push(arg);
      continue;
    }
    const [name, option] =
      Object.entries(options).find(([long, { short }]) => text === `--${long}` || (short && text === `-${short}`)) ??
      [];
    const value = inline ?? (option?.type === "string" ? rest.next().value?.[1] : undefined);
    flags.push({ text, name, value, position: index + 1, wordsBefore: words.length });
  }
  return { flags, words };
}
