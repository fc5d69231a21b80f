/** Compares the manual's lists with the code that they describe. */

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { parse } from "yaml";
import { jobNames } from "../../node/base/flow/job-names.ts";
import { memoryForDisks } from "../../node/server/settings/memory-limit.ts";
import { auditChangeNames } from "../../node/service/request/audit-changes.ts";

interface Alert {
  readonly alert: string;
  readonly expr: string;
  readonly for?: string;
  readonly annotations: { readonly manual?: string };
}

const read = (path: string) => readFileSync(new URL(`../../${path}`, import.meta.url), "utf8");
const namesIn = (cell = "") => Array.from(cell.matchAll(/`([^`]+)`/g), ([, name = ""]) => name);
const jobs = [...jobNames, "webhook:NAME"].toSorted();
const { groups } = parse(read("cluster-config/monitoring/alerts.yaml")) as { groups: { rules: Alert[] }[] };
const alerts = groups.flatMap(({ rules }) => rules);
const codesOf = ({ expr }: Alert) => expr.match(/(?<=code=~?")[^"]+/g)?.flatMap((codes) => codes.split("|")) ?? [];

/** The rows of all tables whose first column has this title. */
function rowsOf(file: string, title: string): readonly (readonly string[])[] {
  const tables = read(file)
    .split("\n\n")
    .filter((block) => block.startsWith(`| ${title} |`));
  return tables.flatMap((table) => table.trim().split("\n").slice(2)).map((row) => row.slice(2, -2).split(" | "));
}

function firstColumnOf(file: string, title: string): readonly string[] {
  return [...new Set(rowsOf(file, title).flatMap(([cell]) => namesIn(cell)))].toSorted();
}

test("Manual: operations.md lists every value of the audit log's `change`, and no other", () => {
  assert.deepEqual(firstColumnOf("docs/reference/operations.md", "`change`"), auditChangeNames.toSorted());
});

test("Manual: operations.md lists every background job, and no other", () => {
  assert.deepEqual(firstColumnOf("docs/reference/operations.md", "jobs"), jobs);
});

test("Manual: the README of node/maintenance/ names the file that defines each job", () => {
  const readme = "node/maintenance/README.md";
  assert.deepEqual(firstColumnOf(readme, "Jobs"), jobs);
  for (const [names, place] of rowsOf(readme, "Jobs")) {
    const source = read(`node/maintenance/${namesIn(place)[0]}`);
    for (const name of namesIn(names))
      assert.ok(source.includes(name === "webhook:NAME" ? "`webhook:" : `"${name}"`), `${name} is not in ${place}`);
  }
});

test("Manual: metrics.md lists every alert with its delay, and links to each problem that fires it", () => {
  const listed = rowsOf("docs/metrics.md", "alert").map(([name, cause = "", delay]) => ({
    name: namesIn(name)[0],
    codes: cause.match(/(?<=problems\.md#)[\w-]+/g) ?? [],
    delay: delay?.replace(" min", "m").replace(" h", "h"),
  }));
  const defined = alerts.map((rule) => ({ name: rule.alert, codes: codesOf(rule), delay: rule.for ?? "none" }));
  assert.deepEqual(listed, defined);
});

test("Alerts: each names the section of its problem, or else the table of alerts", () => {
  const others = alerts.filter((rule) => {
    const codes = /by \(job, code\b/.test(rule.expr) ? ["{{ $labels.code }}"] : codesOf(rule);
    const section = codes.length === 1 ? `problems.md#${codes[0]}` : "metrics.md#when-an-alert-fires";
    return rule.annotations.manual !== `docs/${section}`;
  });
  assert.deepEqual(
    others.map(({ alert }) => alert),
    [],
  );
});

test("Manual: the section of each problem links to another page", () => {
  const sections = read("docs/problems.md")
    .split(/^#+ /m)
    .filter((section) => section.startsWith("`"));
  assert.notEqual(sections.length, 0);
  const deadEnds = sections.filter((section) => !/\]\([\w/-]+\.md/.test(section));
  assert.deepEqual(
    deadEnds.map((section) => namesIn(section)[0]),
    [],
  );
});

test("Manual: server.md gives the memory that the budgets need for several disks", () => {
  const rows = [1, 2, 4, 8, 16].map((disks) => {
    const { leastMebibytes, ampleMebibytes } = memoryForDisks(disks);
    return [disks, leastMebibytes, ampleMebibytes].map((count) => count.toLocaleString("en"));
  });
  assert.deepEqual(rowsOf("docs/reference/server.md", "disks"), rows);
});
