import assert from "node:assert/strict";
import { test } from "node:test";
import { hasCode } from "../../node/base/errors.ts";
import { logIndex } from "../../node/base/ids.ts";
import { currentLevel, oldestServedLevel } from "../../node/catalog/model/level.ts";
import { parseFileName } from "../../node/catalog/model/names.ts";
import { simulate } from "../simulator/scripted-world.ts";
import { register } from "./support/clients.ts";

test("Level: new commands are refused during a rolling upgrade, and every node accepts them afterwards", () =>
  simulate({ level: oldestServedLevel }, async (world) => {
    const clientId = await register(world.roles[0]);
    const command = {
      type: "advance-move",
      clientId,
      from: parseFileName("a/"),
      since: logIndex(1),
      after: undefined,
    } as const;
    for (const node of world.nodes) {
      for (const { replicated } of world.nodes)
        await assert.rejects(replicated.propose(command), { code: "no-quorum" });
      await register(node);
      await world.stop(node);
      node.machine.installedLevel = currentLevel;
      await world.start(node);
      await world.ready();
    }
    await world.roles[0].replicated.propose({ type: "raise-level", level: currentLevel });
    await world.caughtUp(world.roles[0]);
    for (const { replicated } of world.nodes) assert.deepEqual(await replicated.propose(command), { type: "done" });
  }));

test("Level: a node that does not support the raised level exits with an explanation", () =>
  simulate({}, async (world) => {
    const [leader] = world.roles;
    // Proposed the way a node of the next release would.
    void leader.replicated.propose({ type: "raise-level", level: currentLevel + 1 }).catch(() => undefined);
    const error = await world.exitOf(leader);
    assert.ok(hasCode(error, "data-directory-foreign"));
    assert.match(error.message, /newer deposito/);
  }));
