/**
 * A client that joins parts into files, like S3's multipart uploads. It checks that each file has the content and the
 * SHA-256 of its joined parts.
 */

import type { NodeId } from "../../../node/base/ids.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import type { FileRecord } from "../../../node/catalog/model/types.ts";
import { sha256Of } from "../../support/sha256.ts";
import { assertCheck } from "../checkers/violation.ts";
import { SeededRandom } from "../runtime/seeded-random.ts";
import type { World } from "../world.ts";
import { bytesOf } from "./call-node.ts";
import { noPreconditions, SimulatedClient, singleChunk } from "./simulated-client.ts";

/** Only a few names, so that linked blobs also get replaced. */
const names = ["joined-1", "joined-2", "joined-3"];

export async function runMultipartClient(world: World, isDone: () => boolean): Promise<void> {
  const random = new SeededRandom(world.plan.seed, "joiner");
  const client = await SimulatedClient.register(world, random, isDone);
  for (let number = 1; client !== undefined && !isDone(); number += 1) {
    const pieces = Array.from({ length: 1 + random.int(3) }, (_, index) =>
      bytesOf(`part-${number}-${index}`).subarray(-70_000),
    );
    // Parts share their holders if they are on all nodes or only on the coordinator. Otherwise the body may have to be
    // sent.
    const coordinator = random.pick(world.nodes).id;
    const metadata = { contentType: "text/plain", replicas: random.pick([world.plan.minReplicas, world.plan.nodes]) };
    const parts: FileRecord[] = [];
    for (const [index, bytes] of pieces.entries()) {
      const response = await client.deposit({ name: `part-${index}`, bytes, coordinator, metadata });
      if (response.type === "done") parts.push(response.value.record);
    }
    if (parts.length === pieces.length)
      await join(world, client, { name: random.pick(names), parts, pieces, coordinator });
    for (const { name } of parts)
      await client.call((service, grant) => service.remove(name, { ...noPreconditions, grant }));
    await read(client, random.pick(names));
    await world.timeline.sleep(random.between(50, 1500));
  }
}

interface JoinRequest {
  readonly name: string;
  readonly parts: readonly FileRecord[];
  readonly pieces: readonly Buffer[];
  readonly coordinator: NodeId;
}

async function join(
  world: World,
  client: SimulatedClient,
  { name, parts, pieces, coordinator }: JoinRequest,
): Promise<void> {
  const content = Buffer.concat(pieces);
  const body = { isWanted: false };
  const request = {
    name: parseFileName(name),
    reusable: { parts },
    declaredBytes: content.length,
    declaredSha256: undefined,
    metadata: { contentType: "text/plain", replicas: parts[0]?.replicas },
    preconditions: noPreconditions,
    expectsContinue: false,
    sendContinue: () => void (body.isWanted = true),
  };
  const response = await client.call(
    (service, grant) => service.deposit({ ...request, grant, body: singleChunk(content) }),
    coordinator,
  );
  if (response.type !== "done") return;
  assertCheck(
    "Uploads",
    response.value.record.blob.sha256 === sha256Of(content),
    () => `${name} does not have the SHA-256 of its parts`,
  );
  if (!body.isWanted) world.coverage.count("parts linked");
}

async function read(client: SimulatedClient, name: string): Promise<void> {
  const response = await client.call(async (service, grant) => {
    const retrieval = await service.retrieve(grant, parseFileName(name));
    const { sizeBytes, sha256 } = retrieval.record.blob;
    const chunks: Buffer[] = [];
    for await (const chunk of retrieval.read({ start: 0, end: sizeBytes }, new AbortController().signal))
      chunks.push(Buffer.from(chunk));
    return sha256Of(Buffer.concat(chunks)) === sha256;
  });
  assertCheck(
    "Uploads",
    response.type !== "done" || response.value,
    () => `the content of ${name} does not match the SHA-256 in its record`,
  );
}
