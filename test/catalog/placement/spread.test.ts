import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { compareGains, type Domains, gainOfMove, noGain, spread } from "../../../node/catalog/placement/spread.ts";

/** Nodes whose machines may span zones, as on a single machine with a zone for each disk. */
const anyNodes = fc.array(
  fc.record({ zone: fc.constantFrom("a", "b", "c"), machine: fc.constantFrom("1", "2", "3", "4") }),
  { minLength: 1, maxLength: 9 },
);
const anyNestedNodes = anyNodes.map((nodes) => nodes.map(({ zone, machine }) => ({ zone, machine: zone + machine })));
const anyCount = fc.integer({ min: 1, max: 9 });

function distinct(nodes: readonly Domains[], domain: keyof Domains): number {
  return new Set(nodes.map((node) => node[domain])).size;
}

test("Spread: k replicas are on as many machines as possible, whatever the zones are", async () => {
  await fc.assert(
    fc.property(anyNodes, anyCount, (nodes, count) => {
      const chosen = spread(nodes).slice(0, count);
      assert.equal(distinct(chosen, "machine"), Math.min(count, distinct(nodes, "machine")));
    }),
  );
});

test("Spread: if each machine is in one zone, k replicas are in as many zones as possible, and no move improves them", async () => {
  await fc.assert(
    fc.property(anyNestedNodes, anyCount, (nodes, count) => {
      const ordered = spread(nodes);
      const chosen = ordered.slice(0, count);
      assert.equal(distinct(chosen, "zone"), Math.min(count, distinct(nodes, "zone")));
      for (const from of chosen)
        for (const to of ordered.slice(count)) assert.ok(compareGains(gainOfMove(chosen, from, to), noGain) <= 0);
    }),
  );
});

test("Spread: undoing a move loses what the move gained, so moves cannot cycle", async () => {
  await fc.assert(
    fc.property(anyNodes, ([from, to, ...others]) => {
      if (from === undefined || to === undefined) return;
      const [there, back] = [gainOfMove([from, ...others], from, to), gainOfMove([to, ...others], to, from)];
      assert.ok(there.every((gain, rule) => gain + (back[rule] ?? Number.NaN) === 0));
    }),
  );
});
