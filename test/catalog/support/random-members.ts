/** Generates random walks that mix file commands with nodes that join, leave, fall silent and are drained. */
import * as fc from "fast-check";
import type { BlobId, Incarnation, NodeId } from "../../../node/base/ids.ts";
import type { MemberRecord } from "../../../node/catalog/model/types.ts";
import { stayingMembers } from "../../../node/catalog/placement/members.ts";
import { readFile, readMembers } from "../../../node/catalog/tables/read-rows.ts";
import { id, type TestCatalog } from "./fixture.ts";
import { allFiles, allReplicas } from "./invariant-checker.ts";
import { anyWalk, type Step, walkMembers } from "./random-commands.ts";

/** An action of an operator or the leader. `pick` chooses its target. */
export interface MemberStep {
  readonly type: (typeof memberSteps)[number];
  readonly pick: number;
}
const memberSteps = [
  "add",
  "remove",
  "lose",
  "follow",
  "settle",
  "forget",
  "away",
  "back",
  "drain",
  "cancel",
  "move",
] as const;
const memberStep: fc.Arbitrary<MemberStep> = fc.record({
  type: fc.constantFrom(...memberSteps, "follow", "settle", "settle", "move"),
  pick: fc.nat(),
});
export function mixedWalk(options: { readonly withLoss: boolean }) {
  return fc
    .tuple(anyWalk(options), fc.array(fc.tuple(memberStep, fc.nat()), { maxLength: 30, size: "max" }))
    .map(([steps, changes]) => {
      const mixed: (Step | MemberStep)[] = [...steps];
      for (const [change, at] of changes) mixed.splice(at % (mixed.length + 1), 0, change);
      return mixed;
    });
}

export const isMemberStep = (step: Step | MemberStep): step is MemberStep => "pick" in step && !("kind" in step);
const allNodes = [...walkMembers, "n6", "n7"] as NodeId[];

export function changeMembers(catalog: TestCatalog, { type, pick }: MemberStep, serial: number): string | undefined {
  const members = readMembers(catalog);
  const { id: node, membershipEpoch: epoch } = members[pick % members.length] as MemberRecord;
  const leaving = members.find(({ state }) => state === "leaving" || state === "lost");
  switch (type) {
    case "add": {
      const free = allNodes.filter((other) => !members.some((member) => member.id === other));
      const added = free[pick % Math.max(1, free.length)];
      if (added === undefined) return undefined;
      const address = { host: "h", port: serial };
      const fields = { id: added, incarnation: id<Incarnation>(serial), role: "voter", zone: "a" } as const;
      return catalog.apply({ type: "add-member", member: { ...fields, api: address, peer: address } }).type;
    }
    case "remove":
    case "lose":
      return catalog.apply({ type: "remove-member", node, acceptLoss: type === "lose" }).type;
    case "follow": {
      const voters = stayingMembers(members).map((member) => member.id);
      const learners = members.map((member) => member.id).filter((other) => !voters.includes(other));
      catalog.configure({ voters, learners });
      return undefined;
    }
    case "settle":
      reassignAll(catalog, allNodes.slice(pick % allNodes.length));
      return undefined;
    case "forget": {
      if (leaving === undefined || rowsOf(catalog, leaving.id).length > 0) return undefined;
      return catalog.apply({ type: "forget-member", node: leaving.id, membershipEpoch: leaving.membershipEpoch }).type;
    }
    case "away":
    case "back":
      return catalog.apply({ type: "note-away", node, membershipEpoch: epoch, away: type === "away" }).type;
    case "drain":
    case "cancel":
      return catalog.apply({ type: "drain-member", node, membershipEpoch: epoch, cancel: type === "cancel" }).type;
    case "move":
      return move(catalog, pick);
  }
}

/** Does what the leader does: reassigns every file, and forgets the pending deletions of leaving nodes. */
export function reassignAll(catalog: TestCatalog, ranking: readonly NodeId[]): void {
  const files = allFiles(catalog).map(({ clientId, name, blob }) => ({ clientId, name, blobId: blob.blobId, ranking }));
  catalog.apply({ type: "reassign-replicas", files });
  for (const { id: node, membershipEpoch: epoch } of readMembers(catalog)) {
    const blobIds = rowsOf(catalog, node).map(({ blob }): BlobId => blob.blobId);
    catalog.apply({ type: "forget-replicas", node, membershipEpoch: epoch, blobIds });
  }
}

function move(catalog: TestCatalog, pick: number): string | undefined {
  const files = allFiles(catalog);
  const file = files[pick % Math.max(1, files.length)];
  const [from, to] = [walkMembers[pick % walkMembers.length], walkMembers[(pick >> 3) % walkMembers.length]];
  if (file === undefined || from === undefined || to === undefined) return undefined;
  const { clientId, name, blob } = file;
  catalog.apply({ type: "move-replicas", files: [{ clientId, name, blobId: blob.blobId, from, to }] });
  const after = readFile(catalog, clientId, name)?.holders.length;
  return after === file.holders.length ? "ignored" : "begun";
}

export function rowsOf(catalog: TestCatalog, node: NodeId) {
  return allReplicas(catalog).filter((row) => row.node === node);
}
