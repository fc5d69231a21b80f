import type { NodeId } from "../../node/base/ids.ts";
import { parseFileName } from "../../node/catalog/model/names.ts";
import type { FileRecord } from "../../node/catalog/model/types.ts";
import { sha256Of } from "../support/sha256.ts";
import { bytesOf } from "./client.ts";
import { SeededChance } from "./seeded-chance.ts";
import { inOnePiece, noPreconditions, SimulatedClient } from "./simulated-client.ts";
import { must } from "./violation.ts";
import type { World } from "./world.ts";

/** Few, so that linked blobs are also replaced. */
const names = ["joined-1", "joined-2", "joined-3"];

/** A client that joins parts into files, as S3's multipart uploads do. Each file has the bytes of its parts, and their sha256. */
export async function joinParts(world: World, isOver: () => boolean): Promise<void> {
  const random = new SeededChance(world.plan.seed, "joiner");
  const client = await SimulatedClient.register(world, random, isOver);
  for (let number = 1; client !== undefined && !isOver(); number += 1) {
    const pieces = Array.from({ length: 1 + random.int(3) }, (_, at) =>
      bytesOf(`part-${number}-${at}`).subarray(-70_000),
    );
    // Parts share their holders where these are all nodes, or the door alone. Elsewhere the body may have to be sent.
    const door = random.pick(world.nodes).id;
    const metadata = { contentType: "text/plain", replicas: random.pick([world.plan.minReplicas, world.plan.nodes]) };
    const parts: FileRecord[] = [];
    for (const [at, bytes] of pieces.entries()) {
      const answer = await client.deposit({ name: `part-${at}`, bytes, door, metadata });
      if (answer.type === "done") parts.push(answer.value.record);
    }
    if (parts.length === pieces.length) await join(world, client, { name: random.pick(names), parts, pieces, door });
    for (const { name } of parts)
      await client.ask((service, grant) => service.remove(name, { ...noPreconditions, grant }));
    await read(client, random.pick(names));
    await world.timeline.pause(random.between(50, 1500));
  }
}

interface Joining {
  readonly name: string;
  readonly parts: readonly FileRecord[];
  readonly pieces: readonly Buffer[];
  readonly door: NodeId;
}

async function join(world: World, client: SimulatedClient, { name, parts, pieces, door }: Joining): Promise<void> {
  const whole = Buffer.concat(pieces);
  const body = { isWanted: false };
  const request = {
    name: parseFileName(name),
    parts,
    declaredBytes: whole.length,
    declaredSha256: undefined,
    metadata: { contentType: "text/plain", replicas: parts[0]?.replicas },
    preconditions: noPreconditions,
    expectsContinue: false,
    requestBody: () => void (body.isWanted = true),
  };
  const answer = await client.ask(
    (service, grant) => service.deposit({ ...request, grant, body: inOnePiece(whole) }),
    door,
  );
  if (answer.type !== "done") return;
  must("Uploads", answer.value.record.blob.sha256 === sha256Of(whole), () => `${name} has not the sha256 of its parts`);
  if (!body.isWanted) world.coverage.count("parts linked");
}

async function read(client: SimulatedClient, name: string): Promise<void> {
  const answer = await client.ask(async (service, grant) => {
    const retrieval = await service.retrieve(grant, parseFileName(name));
    const { sizeBytes, sha256 } = retrieval.record.blob;
    const chunks: Buffer[] = [];
    for await (const chunk of retrieval.read({ start: 0, end: sizeBytes }, new AbortController().signal))
      chunks.push(Buffer.from(chunk));
    return sha256Of(Buffer.concat(chunks)) === sha256;
  });
  must("Uploads", answer.type !== "done" || answer.value, () => `${name} has other bytes than its record names`);
}
