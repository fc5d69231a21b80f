import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { test } from "node:test";
import { barLine } from "../../../cli/output/progress-bar.ts";

test("a command that exits while its progress bar is shown restores the terminal's cursor and line wrapping", () => {
  const source = (name: string) => JSON.stringify(join(import.meta.dirname, "../../../cli", name));
  const script = `
    import { ProgressBar } from ${source("output/progress-bar.ts")};
    import { english } from ${source("texts/english.ts")};
    Object.assign(process.stderr, { isTTY: true });
    new ProgressBar({ files: 1, totalBytes: 1, texts: english }).start("cat.jpg");
    process.exit(130);`;
  const { status, stderr } = spawnSync(process.execPath, ["--input-type=module", "--eval", script]);
  const written = String(stderr);
  assert.equal(status, 130, written);
  for (const mode of ["?25", "?7"])
    assert.ok(written.lastIndexOf(`\x1b[${mode}h`) > written.lastIndexOf(`\x1b[${mode}l`), `${mode} is off`);
});

test("on 80 columns a long name leaves room for the rate and the time left", () => {
  const title = "holiday-in-portugal-2025-with-everyone-final-cut-of-the-film.mp4";
  const details = "1,023.9 MiB / 1,023.9 MiB  99.9 MiB/s  12:34 min left";
  const line = (columns: number) => barLine({ title, share: 0.5, details }, columns);
  for (const columns of [80, 120, 200]) {
    assert.ok(line(columns).length < columns, line(columns));
    assert.ok(line(columns).endsWith(details), line(columns));
  }
  assert.match(line(80), /^….*\.mp4 {2}/);
  assert.match(line(200), new RegExp(`^${title} {2}█{10}░{10} {3}50 % `));
});
