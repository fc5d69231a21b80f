/** Scans the nodes' logs for lines that must never appear. */

import { closeSync, fstatSync, openSync, readSync } from "node:fs";
import type { ClusterMember } from "../../support/cluster-member.ts";
import type { Violation } from "../violation.ts";

/** These are logged only if nodes diverge or hit a bug. */
const forbiddenPattern = /"msg":"the catalogs differ"|InvariantError|"msg":"call failed"/;
const maxTextLength = 500;

/** Reads the nodes' logs incrementally: each call continues where the last one stopped. */
export class LogReader {
  readonly #offsets = new Map<string, number>();

  violations(members: readonly ClusterMember[]): readonly Violation[] {
    return members.flatMap(({ id, logFile }) =>
      this.#newLines(logFile).flatMap((line): Violation[] =>
        forbiddenPattern.test(line) ? [{ kind: "log", text: `${id}: ${line.slice(0, maxTextLength)}` }] : [],
      ),
    );
  }

  #newLines(logFile: string): readonly string[] {
    const file = openSync(logFile, "r");
    try {
      const from = this.#offsets.get(logFile) ?? 0;
      const bytes = Buffer.alloc(fstatSync(file).size - from);
      readSync(file, bytes, 0, bytes.length, from);
      this.#offsets.set(logFile, from + bytes.length);
      return bytes.toString("utf8").split("\n");
    } finally {
      closeSync(file);
    }
  }
}
