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

test("Import report: a kind of release 0.5.0 accepts what it did then, and nothing that is reported since", () => {
  const released = "setting,user,policy,rule,unsupported";
  assert.equal(askedFor(released, "notification", "external-user", "bucket-policy", "transition", "bucket"), undefined);
  for (const kind of [
    "replica",
    "shut-out-user",
    "site-replication",
    "batch-job",
    "upload-expiry",
    "log-target",
  ] as const)
    assert.equal(askedFor(released, "replication", kind), `${released},${kind}`);
});

test("Import report: the manual lists every kind, with the consequence that the report prints", () => {
  const page = readFileSync(new URL("../../docs/reference/import-problems.md", import.meta.url), "utf8");
  const section = page.split(/^#+ /m).find((text) => text.startsWith("Kinds of problems")) ?? "";
  const rows = [...section.matchAll(/^\| `(\S+)` \| .+ \| (.+) \|$/gm)];
  const listed = rows.map(([, kind, consequence]) => [kind, consequence?.replaceAll("`", "")]);
  assert.deepEqual(listed, Object.entries(problemKinds));
});
