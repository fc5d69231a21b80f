import assert from "node:assert/strict";
import { test } from "node:test";
import type { CommandOf } from "../../../node/catalog/commands/command-types.ts";
import type { ObjectId } from "../../../node/catalog/model/remote-types.ts";
import { hasUnacknowledgedLoss } from "../../../node/catalog/remotes/lost-history.ts";
import { readRemote } from "../../../node/catalog/remotes/read-remotes.ts";
import { founding, id, nodes, TestCatalog } from "../support/fixture.ts";
import { applyAll, withRemote } from "../support/remote-fixture.ts";

type Step = Omit<CommandOf<"note-backup">, "type" | "remoteId"> | "acknowledge";

const summary = { isPoint: true, files: 1, missingFiles: 0, keyNames: [] };
const finish = (point: string): Step => ({ finish: { id: point, sizeBytes: 1, fingerprint: undefined }, summary });
const check = (object: number, damagedIn: readonly string[], intactIn: readonly string[] = []): Step => ({
  checked: { objectId: id<ObjectId>(object), damagedIn, intactIn },
});

/** Whether a remote with the points `a` and `b` has a loss to acknowledge after each step, as `!` or `.`. */
function lossesAfter(steps: readonly Step[], catalog = new TestCatalog()): string {
  const remoteId = withRemote(catalog);
  const take = (step: Step) => {
    if (step === "acknowledge") applyAll(catalog, { type: "set-remote", remoteId, acknowledgesLoss: true });
    else applyAll(catalog, { type: "note-backup", remoteId, ...step });
    return hasUnacknowledgedLoss(readRemote(catalog, remoteId) ?? assert.fail()) ? "!" : ".";
  };
  for (const point of ["a", "b"]) for (const step of [{ begin: { id: point, at: 1 } }, finish(point)]) take(step);
  return steps.map(take).join("");
}

test("Lost history: a loss outlasts its points until it is acknowledged", () => {
  assert.equal(lossesAfter([check(1, ["a", "b"]), { expire: ["a"] }, { expire: ["b"] }, "acknowledge"]), "!!!.");
  assert.equal(lossesAfter([{ damaged: "a" }, { expire: ["a"] }, "acknowledge"]), "!!.");
  assert.equal(lossesAfter([check(1, ["a"]), check(2, ["b"]), { expire: ["a"] }, check(2, [], ["b"])]), "!!!!");
});

test("Lost history: an acknowledgement covers the expiry of those points, and no later loss", () => {
  assert.equal(lossesAfter([check(1, ["a"]), "acknowledge", { expire: ["a"] }, check(1, ["b"])]), "!..!");
  assert.equal(lossesAfter([check(1, ["a"]), "acknowledge", check(2, ["a"])]), "!.!");
  assert.equal(lossesAfter([{ damaged: "a" }, "acknowledge", finish("a"), { damaged: "a" }]), "!..!");
  assert.equal(lossesAfter(["acknowledge", { damaged: "a" }]), ".!");
});

test("Lost history: thinning, repaired damage and a point that returns need no acknowledgement", () => {
  assert.equal(lossesAfter([{ expire: ["a"] }, { damaged: "b", expire: ["b"] }]), "..");
  assert.equal(lossesAfter([check(1, ["a", "b"]), { expire: ["a"] }, check(1, [], ["b"]), { expire: ["b"] }]), "!!..");
  assert.equal(lossesAfter([{ damaged: "a" }, finish("a"), { expire: ["a"] }]), "!..");
});

test("Lost history: below level 11, a row remembers no loss", () => {
  const catalog = new TestCatalog({ ...founding(nodes(3)), level: 10 });
  assert.equal(lossesAfter([{ damaged: "a" }, { expire: ["a"] }], catalog), "!.");
});
