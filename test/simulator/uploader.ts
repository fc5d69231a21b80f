import { nodeOfUpload } from "../../node/base/ids.ts";
import { parseFileName } from "../../node/catalog/model/names.ts";
import type { UploadKey, UploadState } from "../../node/storage/uploads/upload-holder.ts";
import type { Invocation } from "../linearizability/checker.ts";
import { grantTo } from "../support/grants.ts";
import { type Answer, bytesOf, type Credentials, callDoor, uploadPrefix } from "./client.ts";
import { SeededChance } from "./seeded-chance.ts";
import { inOnePiece, noPreconditions } from "./simulated-client.ts";
import { must } from "./violation.ts";
import type { World } from "./world.ts";

const partsPerFile = 4;
/** Far less than the time after which a node gives up a silent upload. */
const longestRestMs = 8000;

/**
 * Sends one file after the other in parts, with rests in between; a part that was acknowledged must be there afterwards. Notes each
 * as a deposit, whose outcome is known only where the node has said that the file is deposited.
 */
export async function uploadInParts(
  world: World,
  { clientId }: Credentials,
  isOver: () => boolean,
  note: (upload: Invocation) => void,
): Promise<void> {
  const random = new SeededChance(world.plan.seed, "uploader");
  for (let number = 1; !isOver(); number += 1) {
    const name = `${uploadPrefix}${number}`;
    const whole = bytesOf(name);
    const facts = {
      clientId,
      name: parseFileName(name),
      sizeBytes: whole.length,
      sha256: undefined,
      contentType: undefined,
      replicas: undefined,
      preconditions: noPreconditions,
      metadata: "",
    };
    const begun = await callDoor(world, random.pick(world.nodes).id, (service) =>
      service.uploads.create(grantTo({ clientId }), facts),
    );
    if (begun.type === "done") {
      const calledAt = world.timeline.nowMs;
      const key = { clientId, uploadId: begun.value.uploadId as never };
      const isDeposited = await sendParts(world, key, whole, random, isOver);
      const result = { type: "deposited", how: "created" } as const;
      const outcome = isDeposited ? { returnedAt: world.timeline.nowMs, result } : undefined;
      note({ process: "uploader", name, operation: { type: "deposit", value: name }, calledAt, outcome });
    }
    await world.timeline.pause(random.between(100, 2000));
  }
}

/** Whether the node has said that the file is deposited. */
async function sendParts(
  world: World,
  key: UploadKey,
  whole: Buffer,
  random: SeededChance,
  isOver: () => boolean,
): Promise<boolean> {
  // Another door may believe that the upload's node is down, and begin anew; only the upload's own door knows.
  const node = nodeOfUpload(key.uploadId);
  const grant = grantTo(key);
  let acknowledged = 0;
  let isDeposited = false;
  let isGone = false;
  const knows = (answer: Answer<UploadState>): boolean => {
    isGone = answer.type === "failed" && answer.error.code === "upload-not-found";
    // With a node that is removed go its uploads. It may be back by now, with another disk.
    must(
      "Uploads",
      !isGone || world.plan.changesMembers,
      () => `${node} has forgotten upload ${key.uploadId}, of which it had ${acknowledged} bytes`,
    );
    if (answer.type !== "done") return false;
    const { offset, end } = answer.value;
    must("Uploads", offset >= acknowledged || end !== undefined, () => {
      return `${node} had ${acknowledged} bytes of upload ${key.uploadId}, and has ${offset}`;
    });
    acknowledged = offset;
    isDeposited = end?.type === "deposited";
    return true;
  };
  while (!isOver() && !isGone && acknowledged < whole.length) {
    await world.timeline.pause(random.between(50, longestRestMs));
    if (node === undefined || world.node(node).isLost || world.node(node).wasRemoved) break;
    if (!knows(await callDoor(world, node, (service) => service.uploads.status(grant, key.uploadId)))) continue;
    const offset = acknowledged;
    const bytes = whole.subarray(offset, offset + whole.length / partsPerFile);
    const part = { offset, checksum: undefined, bytes: inOnePiece(bytes) };
    const sent = await callDoor(world, node, (service) => service.uploads.append(grant, key.uploadId, part));
    if (knows(sent) && sent.type === "done" && sent.value.end !== undefined) break;
  }
  return isDeposited;
}
