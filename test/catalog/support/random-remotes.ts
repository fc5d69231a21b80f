/** Generates random walks that mix the commands about remotes, some of them stale, with those about files and nodes. */
import * as fc from "fast-check";
import { type BlobId, writeSequence } from "../../../node/base/ids.ts";
import type { Command } from "../../../node/catalog/commands/command-types.ts";
import { originalName } from "../../../node/catalog/model/names.ts";
import type { ObjectId, RemoteId } from "../../../node/catalog/model/remote-types.ts";
import { readRemoteScanDue, readRemotes } from "../../../node/catalog/remotes/read-remotes.ts";
import { readMembers } from "../../../node/catalog/tables/read-rows.ts";
import { nextPosition } from "../../support/report-positions.ts";
import { ann, bob, count, deposit, edit, id, type TestCatalog } from "./fixture.ts";
import { allFiles } from "./invariant-checker.ts";
import { commandOf, type Step, walkMembers } from "./random-commands.ts";
import { type MemberStep, mixedWalk, rowsOf } from "./random-members.ts";
import { addRemote, beginObject, finishObject, sealedBytes } from "./remote-fixture.ts";
import { allObjects } from "./remote-invariants.ts";

const weights = {
  add: 1,
  rule: 5,
  deposit: 6,
  count: 3,
  restore: 2,
  raise: 1,
  scan: 5,
  begin: 1,
  finish: 1,
  upload: 10,
  repack: 2,
  lost: 2,
  found: 2,
  refill: 3,
  release: 4,
  backup: 1,
  retire: 2,
  "forget objects": 2,
  drain: 2,
  forget: 1,
};

/** An action of an operator, a client or the leader. `pick` chooses its targets. */
export interface RemoteStep {
  readonly type: "remote";
  readonly action: keyof typeof weights;
  readonly pick: number;
}

const remoteStep: fc.Arbitrary<RemoteStep> = fc.record({
  type: fc.constant("remote"),
  action: fc.oneof(
    ...Object.entries(weights).map(([action, weight]) => ({
      arbitrary: fc.constant(action as RemoteStep["action"]),
      weight,
    })),
  ),
  pick: fc.noBias(fc.nat()),
});

export const remoteWalk: fc.Arbitrary<readonly (Step | MemberStep | RemoteStep)[]> = fc
  .tuple(mixedWalk({ withLoss: true }), fc.array(fc.tuple(remoteStep, fc.nat()), { minLength: 40, maxLength: 60 }))
  .map(([steps, additions]) => {
    const mixed: (Step | MemberStep | RemoteStep)[] = [...steps];
    for (const [step, at] of additions) mixed.splice(at % (mixed.length + 1), 0, step);
    return mixed;
  });

/** The commands of a step, planned on the catalog as it is. `serial` grows with each step. */
export function remoteCommandsOf(catalog: TestCatalog, step: RemoteStep, serial: number): readonly Command[] {
  let rest = step.pick;
  const choose = <T>(list: readonly T[]): T | undefined => {
    const chosen = list[rest % Math.max(1, list.length)];
    rest = Math.floor(rest / Math.max(1, list.length));
    return chosen;
  };
  const remoteId = choose(readRemotes(catalog))?.id;
  if (step.action === "add" || remoteId === undefined)
    return [{ ...addRemote(`remote-${serial}`), isBackup: choose([true as const, undefined]) }];
  return (
    clientCommands(catalog, { ...step, choose, remoteId, serial }) ??
    leaderCommands(catalog, { ...step, choose, remoteId, serial })
  );
}

interface Plan extends RemoteStep {
  readonly choose: <T>(list: readonly T[]) => T | undefined;
  readonly remoteId: RemoteId;
  readonly serial: number;
}

function clientCommands(catalog: TestCatalog, { action, choose, remoteId, serial }: Plan): Command[] | undefined {
  const file = choose(allFiles(catalog));
  const ranking = walkMembers;
  switch (action) {
    case "rule": {
      const remote = choose([remoteId, remoteId, "none" as const, null]);
      return [{ type: "set-rules", clientId: choose([ann, bob]) ?? ann, folder: choose(["", "b/"]) ?? "", remote }];
    }
    case "deposit": {
      const fields = { name: choose(["a", "b/c", "b/d"]) ?? "a", defaultReplicas: count(choose([1, 2, 7]) ?? 1) };
      const objectId = choose([undefined, ...allObjects(catalog)])?.objectId;
      const offset = (choose([0, 1]) ?? 0) * sealedBytes;
      const restored = objectId && {
        dates: { createdAt: 1, modifiedAt: 2 },
        savedCopy: { remoteId, objectId, offset, sealedId: id<BlobId>(1), sealedBytes },
      };
      const make = () => deposit(`${serial}`, serial, walkMembers, { ...fields, ...restored });
      return [commandOf(catalog, { type: "command", make }, serial)];
    }
    case "count": {
      if (file === undefined) return [];
      const replicas = count(choose([1, 1, 2, 6]) ?? 1);
      return [{ ...edit({ replicas, ranking }), clientId: file.clientId, name: file.name } as Command];
    }
    case "restore": {
      if (file === undefined) return [];
      const { clientId, blob } = file;
      const name = originalName(file.name) ?? file.name;
      return [{ type: "restore", clientId, name, blobId: blob.blobId, ranking, defaultReplicas: count(2), at: 8000 }];
    }
    default:
      return undefined;
  }
}

function leaderCommands(catalog: TestCatalog, { action, choose, remoteId, serial }: Plan): readonly Command[] {
  const files = allFiles(catalog);
  const blobIds = files.map(({ blob }) => blob.blobId);
  const objects = allObjects(catalog).filter((object) => object.remoteId === remoteId);
  const live = objects.filter(({ liveBlobs }) => liveBlobs > 0);
  const known = choose([...objects, ...live, ...live])?.objectId ?? id<ObjectId>(0);
  const fresh = id<ObjectId>(serial);
  const checked = blobIds.map((blobId) => ({ blobId, objectId: known }));
  switch (action) {
    case "raise":
      return [{ type: "raise-counts", files: blobIds.map((blobId) => ({ blobId, ranking: walkMembers })), at: 9000 }];
    case "scan": {
      const dueSince = readRemoteScanDue(catalog);
      if (dueSince === undefined) return [];
      return [
        { type: "assign-remote", blobIds },
        { type: "finish-remote-scan", dueSince },
      ];
    }
    case "begin":
      return [beginObject(remoteId, fresh)];
    case "finish":
      return [finishObject(remoteId, known, blobIds)];
    case "upload":
      return [beginObject(remoteId, fresh), finishObject(remoteId, fresh, blobIds)];
    case "repack":
      return [beginObject(remoteId, fresh), finishObject(remoteId, fresh, blobIds, known)];
    case "lost":
      return [{ type: "report-remote", remoteId, lost: checked, verified: [], at: 300 }];
    case "found":
      return [{ type: "report-remote", remoteId, lost: [], found: checked, verified: [known], at: 300 }];
    case "refill":
      return readMembers(catalog).map(({ id: node, membershipEpoch }) => {
        const tasks = rowsOf(catalog, node).filter(({ state }) => state === "missing");
        const reports = tasks.map(
          ({ blob }) => ({ type: "made", blobId: blob.blobId, writeSequence: writeSequence(1e6) }) as const,
        );
        return { type: "report-replicas", node, membershipEpoch, position: nextPosition(), reports };
      });
    case "release":
      return [{ type: "release-remote", remoteId, blobIds, at: 9000 }];
    case "backup": {
      const backup = choose(["one", "two"]) ?? "one";
      return [{ type: "note-backup", remoteId, ...choose([{ begin: { id: backup, at: 1 } }, { expire: [backup] }]) }];
    }
    case "retire":
      return [{ type: "retire-objects", remoteId, objectIds: [known] }];
    case "forget objects":
      return [{ type: "forget-objects", remoteId, objectIds: objects.map(({ objectId }) => objectId) }];
    case "drain":
      return [{ type: "set-remote", remoteId, state: choose(["draining", "active", "active"] as const) }];
    default:
      return [{ type: "forget-remote", remoteId, acceptLoss: choose([true, false]) === true }];
  }
}
