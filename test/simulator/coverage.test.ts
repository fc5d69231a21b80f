import assert from "node:assert/strict";
import { test } from "node:test";
import { Coverage } from "./coverage.ts";
import { diskEvents } from "./disk/disk-events.ts";

test("Coverage: the report's last line lists the faults, states and disk events that were never reached", () => {
  const coverage = new Coverage();
  coverage.fault("kill one node");
  coverage.count("elections");
  coverage.disk("page-lost", 3);
  const [line] = coverage.report().slice(-1);
  assert.match(line ?? "", /^never reached: kill several nodes, .*, leader changes, .*, power-cut, /);
  for (const reached of ["kill one node", " elections,", "page-lost"]) assert.equal(line?.includes(reached), false);
});

test("Coverage: the report lists every disk event, including those that never occurred", () => {
  const coverage = new Coverage();
  coverage.disk("page-lost", 3);
  const lines = coverage.report();
  for (const event of diskEvents)
    assert.ok(lines.some((line) => line.trim().split(/ +/).join(" ") === `${event} ${event === "page-lost" ? 3 : 0}`));
});

test("Coverage: the report states when everything was reached", () => {
  const coverage = new Coverage();
  let kind = "";
  for (const line of coverage.report().slice(0, -2)) {
    const name = line.trim().split(/  +/)[0] ?? "";
    if (line.startsWith(" ")) coverage.add([[`${kind} ${name}`, 1]]);
    else kind = line;
  }
  assert.equal(coverage.report().at(-1), "everything was reached");
});
