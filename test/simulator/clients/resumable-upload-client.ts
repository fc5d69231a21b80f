import { nodeOfUpload } from "../../../node/base/ids.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import type { UploadKey, UploadState } from "../../../node/storage/uploads/upload-holder.ts";
import type { Invocation } from "../../linearizability/checker.ts";
import { grantTo } from "../../support/grants.ts";
import { assertCheck } from "../checkers/violation.ts";
import { SeededRandom } from "../runtime/seeded-random.ts";
import type { World } from "../world.ts";
import { bytesOf, type CallResult, type Credentials, callNode, uploadPrefix } from "./call-node.ts";
import { noPreconditions, singleChunk } from "./simulated-client.ts";

const partsPerFile = 4;
/** Far less than the time after which a node gives up a silent upload. */
const maxPauseMs = 8000;

/**
 * Sends one file after the other in parts, with rests in between; a part that was acknowledged must be there afterwards. Notes each
 * as a deposit, whose outcome is known only where the node has said that the file is deposited.
 */
export async function uploadInParts(
  world: World,
  { clientId }: Credentials,
  isDone: () => boolean,
  onUpload: (upload: Invocation) => void,
): Promise<void> {
  const random = new SeededRandom(world.plan.seed, "uploader");
  for (let number = 1; !isDone(); number += 1) {
    const name = `${uploadPrefix}${number}`;
    const content = bytesOf(name);
    const info = {
      clientId,
      name: parseFileName(name),
      sizeBytes: content.length,
      sha256: undefined,
      contentType: undefined,
      replicas: undefined,
      preconditions: noPreconditions,
      metadata: "",
    };
    const created = await callNode(world, random.pick(world.nodes).id, (service) =>
      service.uploads.create(grantTo({ clientId }), info),
    );
    if (created.type === "done") {
      const calledAt = world.timeline.nowMs;
      const key = { clientId, uploadId: created.value.uploadId as never };
      const isDeposited = await sendParts(world, key, content, random, isDone);
      const result = { type: "deposited", how: "created" } as const;
      const outcome = isDeposited ? { returnedAt: world.timeline.nowMs, result } : undefined;
      onUpload({ process: "uploader", name, operation: { type: "deposit", value: name }, calledAt, outcome });
    }
    await world.timeline.sleep(random.between(100, 2000));
  }
}

/** Whether the node has said that the file is deposited. */
async function sendParts(
  world: World,
  key: UploadKey,
  content: Buffer,
  random: SeededRandom,
  isDone: () => boolean,
): Promise<boolean> {
  // Another door may believe that the upload's node is down, and begin anew; only the upload's own door knows.
  const node = nodeOfUpload(key.uploadId);
  const grant = grantTo(key);
  let acknowledged = 0;
  let isDeposited = false;
  let isGone = false;
  const checkStatus = (response: CallResult<UploadState>): boolean => {
    isGone = response.type === "failed" && response.error.code === "upload-not-found";
    // With a node that is removed go its uploads. It may be back by now, with another disk.
    assertCheck(
      "Uploads",
      !isGone || world.plan.changesMembers,
      () => `${node} has forgotten upload ${key.uploadId}, of which it had ${acknowledged} bytes`,
    );
    if (response.type !== "done") return false;
    const { offset, end } = response.value;
    assertCheck("Uploads", offset >= acknowledged || end !== undefined, () => {
      return `${node} had ${acknowledged} bytes of upload ${key.uploadId}, and has ${offset}`;
    });
    acknowledged = offset;
    isDeposited = end?.type === "deposited";
    return true;
  };
  while (!isDone() && !isGone && acknowledged < content.length) {
    await world.timeline.sleep(random.between(50, maxPauseMs));
    if (node === undefined || world.node(node).isLost || world.node(node).wasRemoved) break;
    if (!checkStatus(await callNode(world, node, (service) => service.uploads.status(grant, key.uploadId)))) continue;
    const offset = acknowledged;
    const bytes = content.subarray(offset, offset + content.length / partsPerFile);
    const part = { offset, checksum: undefined, bytes: singleChunk(bytes) };
    const sent = await callNode(world, node, (service) => service.uploads.append(grant, key.uploadId, part));
    if (checkStatus(sent) && sent.type === "done" && sent.value.end !== undefined) break;
  }
  return isDeposited;
}
