import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";

const read = (path: string) => readFileSync(new URL(`../../${path}`, import.meta.url), "utf8");
const numberOf = (text = "") => Number(text.replaceAll(",", ""));
const page = read("docs/reference/benchmarks.md");
const rows = [...page.matchAll(/^\| (.+?) \| ([\d.,]+) \/ ([\d.,]+) \| ([\d.]+) \|/gm)];

test("Benchmarks: each ratio on the page is the quotient of its cells, apart from their rounding", () => {
  assert.ok(rows.length > 0);
  for (const [row, , own, other, ratio] of rows) {
    const quotient = numberOf(own) / numberOf(other);
    assert.ok(Math.abs(quotient - numberOf(ratio)) <= 0.005 + 0.01 * quotient, row);
  }
});

const readme = read("README.md").replaceAll(/(?<=[^\n|])\n(?!\n) */g, " ");
const [performance = ""] = /^## Performance\n.*?(?=^## )/ms.exec(readme) ?? [];
const cellsOf = (row: string) => row.slice(2, -2).split(" | ");
const tableRowsOf = (text: string) => (text.match(/^\| .* \|$/gm) ?? []).map(cellsOf);

/** The page's text under the heading that has this anchor, up to the next heading. */
function sectionAt(anchor = ""): string {
  const anchorOf = (heading = "") => heading.toLowerCase().replaceAll(",", "").replaceAll(" ", "-");
  const found = page.split(/^#+ /m).find((text) => anchorOf(text.split("\n")[0]) === anchor);
  return found ?? assert.fail(`the page has no heading for #${anchor}`);
}

const rowAt = (anchor: string | undefined, title: string) =>
  tableRowsOf(sectionAt(anchor)).find(([first]) => first === title) ?? assert.fail(`#${anchor} has no row ${title}`);

test("Benchmarks: each column of the README's table repeats ratios of the section that it links to", () => {
  const [[, ...headings] = [], , ...body] = tableRowsOf(performance);
  const anchors = headings.map((heading) => /#([\w-]+)\)$/.exec(heading)?.[1]);
  assert.ok(body.length > 0);
  for (const [workload = "", ...quoted] of body) {
    const measured = anchors.map((anchor) => `${rowAt(anchor, workload.replace("connection", "client"))[2]}×`);
    assert.deepEqual(quoted, measured, workload);
  }
});

test("Benchmarks: the README's other figures are one server's memory, and the largest stores that were measured", () => {
  const memoryOf = (title: string) => `${rowAt("minio-one-node", title).at(-1)?.split(" / ")[0]} MiB`;
  const prose = performance.replaceAll(/^\|.*|below 1×/gm, "");
  const expected = [memoryOf("idle after the start"), memoryOf("the highest of all workloads")];
  assert.deepEqual(prose.match(/\d[\d.,]*(?: \w+)?/g), expected);
  const largestAt = (anchor: string) => tableRowsOf(sectionAt(anchor))[0]?.at(-1);
  assert.ok(readme.includes(`with ${largestAt("memory-and-disk-use")}](`));
  assert.ok(readme.includes(`[${largestAt("tenants")} tenants](`));
});
