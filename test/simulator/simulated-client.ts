import type { NodeId } from "../../node/base/ids.ts";
import { parseFileName } from "../../node/catalog/model/names.ts";
import type { DepositRequest } from "../../node/service/request/file-requests.ts";
import type { Grant } from "../../node/service/request/grant.ts";
import type { Service } from "../../node/service/service.ts";
import type { DepositResult } from "../../node/service/types.ts";
import { type Answer, type Credentials, callDoor } from "./client.ts";
import type { SeededChance } from "./seeded-chance.ts";
import type { World } from "./world.ts";

const askAgainMs = 200;
export const noPreconditions = { ifMatch: undefined, ifNoneMatch: undefined };

/** What a client sends in one piece; through any door, if left out. */
interface Sending extends Partial<Pick<DepositRequest, "metadata">> {
  readonly name: string;
  readonly bytes: Uint8Array;
  readonly door?: NodeId;
}

/** A client of the world, which asks any door for anything. */
export class SimulatedClient {
  readonly credentials: Credentials;
  readonly #world: World;
  readonly #random: SeededChance;

  constructor(world: World, random: SeededChance, credentials: Credentials) {
    this.#world = world;
    this.#random = random;
    this.credentials = credentials;
  }

  /** A new one; undefined: no door answered before it was over. */
  static async register(
    world: World,
    random: SeededChance,
    isOver: () => boolean,
  ): Promise<SimulatedClient | undefined> {
    for (; !isOver(); await world.timeline.pause(askAgainMs)) {
      const answer = await callDoor(world, random.pick(world.nodes).id, (service) =>
        service.registerClient("simulated"),
      );
      if (answer.type !== "done") continue;
      const { client, secret } = answer.value;
      return new SimulatedClient(world, random, { clientId: client.clientId, secret });
    }
    return undefined;
  }

  ask<T>(
    work: (service: Service, grant: Grant) => Promise<T>,
    door: NodeId = this.#random.pick(this.#world.nodes).id,
  ): Promise<Answer<T>> {
    return callDoor(this.#world, door, async (service) => work(service, await service.authenticate(this.credentials)));
  }

  deposit({ name, bytes, door, metadata = {} }: Sending): Promise<Answer<DepositResult>> {
    const request = {
      name: parseFileName(name),
      declaredBytes: bytes.length,
      declaredSha256: undefined,
      metadata,
      preconditions: noPreconditions,
      expectsContinue: false,
      requestBody: () => undefined,
    };
    return this.ask((service, grant) => service.deposit({ ...request, grant, body: inOnePiece(bytes) }), door);
  }
}

export async function* inOnePiece(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield bytes;
}
