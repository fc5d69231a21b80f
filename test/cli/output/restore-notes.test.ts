import assert from "node:assert/strict";
import { test } from "node:test";
import { describeRemoteBackup } from "../../../cli/node/remote-restore.ts";
import type { RemoteBackup } from "../../../node/server/server.ts";

test("Restore notes: they name a few newer backups, and say which backups are partial", () => {
  const header = { madeAt: "noon" } as RemoteBackup["header"];
  const newer = Array.from({ length: 60 }, (_, at) => `id${at}`);
  const backup = {
    id: "id",
    header,
    lost: { count: 0, bytes: 0, oldestMs: Number.POSITIVE_INFINITY, examples: [] },
    otherRemotes: [],
    newer,
  };
  const notes = (isPartial: boolean, asOf?: Date) =>
    describeRemoteBackup(
      { ...backup, isPartial, standby: undefined, lacksRoom: false, neededRemotes: [] },
      { fromRemote: "", asOf },
    ).join("\n");
  assert.match(notes(false), /id0, id1, id2, and 57 more. They are partial or damaged. --backup ID/);
  assert.doesNotMatch(notes(false, new Date(0)), /partial/);
  assert.match(notes(true, new Date(0)), /it is partial/);
});
