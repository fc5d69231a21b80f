import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { type ProblemKind, problemKinds } from "../../node/minio-import/problems.ts";
import { parseSkips, Report } from "../../node/minio-import/report.ts";

/** The flag that the report asks for; undefined if the start goes on. */
function askedFor(flag: string, ...kinds: readonly ProblemKind[]): string | undefined {
  const report = new Report(parseSkips(flag), () => undefined, 1);
  for (const kind of kinds) report.add({ kind, subject: "a", reason: "b" });
  return report.conclude()?.match(/--import-skip (\S+)/)?.[1];
}

test("Import report: consent for one kind waives no other, and a warning needs none", () => {
  assert.equal(askedFor("notification", "notification", "bucket-encryption"), "notification,bucket-encryption");
  assert.equal(askedFor("notification", "notification", "warning"), undefined);
});

test("Import report: the manual lists every kind, with the consequence that the report prints", () => {
  const page = readFileSync(new URL("../../docs/reference/import-problems.md", import.meta.url), "utf8");
  const section = page.split(/^#+ /m).find((text) => text.startsWith("Kinds of problems")) ?? "";
  const rows = [...section.matchAll(/^\| `(\S+)` \| .+ \| (.+) \|$/gm)];
  const listed = rows.map(([, kind, consequence]) => [kind, consequence?.replaceAll("`", "")]);
  assert.deepEqual(listed, Object.entries(problemKinds));
});
