/**
 * A client that sends resumable uploads with pauses between the parts, and checks that no acknowledged part is lost.
 */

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
/** Much shorter than the time after which a node expires an idle upload. */
const maxPauseMs = 8000;

/** Reports each upload as a deposit. Its outcome is known only if the node has confirmed that the file is deposited. */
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

/** Returns whether the node confirmed that the file is deposited. */
async function sendParts(
  world: World,
  key: UploadKey,
  content: Buffer,
  random: SeededRandom,
  isDone: () => boolean,
): Promise<boolean> {
  // Another coordinator may consider the upload's node down and restart the upload. Only that node knows its state.
  const node = nodeOfUpload(key.uploadId);
  const grant = grantTo(key);
  let acknowledged = 0;
  let isDeposited = false;
  let isGone = false;
  const checkStatus = (response: CallResult<UploadState>): boolean => {
    isGone = response.type === "failed" && response.error.code === "upload-not-found";
    // A removed node loses its uploads. It may have rejoined by now with a new disk.
    assertCheck(
      "Uploads",
      !isGone || world.plan.changesMembers,
      () => `${node} has forgotten upload ${key.uploadId}, of which it had ${acknowledged} bytes`,
    );
    if (response.type !== "done") return false;
    const { offset, end } = response.value;
    assertCheck("Uploads", offset >= acknowledged || end !== undefined, () => {
      return `${node} had ${acknowledged} bytes of upload ${key.uploadId}, but now has ${offset}`;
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
