/** Faults of a remote, and the operator's actions on it. No fault destroys the last intact copy of a file. */

import type { FileRecord } from "../../../node/catalog/model/types.ts";
import { isStaying } from "../../../node/catalog/placement/members.ts";
import type { Service } from "../../../node/service/service.ts";
import type { RemoteFault } from "../../remote/support/memory-remote.ts";
import { callNode } from "../clients/call-node.ts";
import { damages, wrongResponses } from "../remote/simulated-bucket.ts";
import type { SeededRandom } from "../runtime/seeded-random.ts";
import type { World } from "../world.ts";
import { hasNoPendingDeletion } from "./copies.ts";
import type { Fault } from "./fault.ts";

/** Makes one of `kinds` strike some or all requests for a while. The stored objects stay intact. */
function requestFault(...kinds: readonly RemoteFault[]): Fault {
  return {
    inject(world, random) {
      const { faults } = random.pick(world.buckets).memory;
      const kind = random.pick(kinds);
      faults.set(kind, random.pick([0.3, 1]));
      return () => void faults.delete(kind);
    },
  };
}

export const failRemote = requestFault("down", "throttling", "refusing");
export const fillRemote = requestFault("full");
export const loseResponses = requestFault("lost-response");
export const returnWrongObjects = requestFault(...wrongResponses);

export const slowRemote: Fault = {
  inject(world, random) {
    const bucket = random.pick(world.buckets);
    bucket.delayMs = random.pick([300, 2000, Number.POSITIVE_INFINITY]);
    return () => bucket.restoreSpeed();
  },
};

export const delayRequests: Fault = {
  inject(world, random) {
    const bucket = random.pick(world.buckets);
    bucket.lateShare = random.pick([0.2, 0.6]);
    return () => {
      bucket.lateShare = 0;
    };
  },
};

export const damageNewObjects: Fault = {
  inject(world, random) {
    const bucket = random.pick(world.buckets);
    bucket.damageShare = random.pick([0.5, 1]);
    return () => {
      bucket.damageShare = 0;
    };
  },
};

/** Damages a stored object for good, provided that a node keeps an intact copy of each blob that is hit. */
export const damageObject: Fault = {
  inject(world, random) {
    const { remotes } = world.checks;
    for (const { blob } of random.shuffled(remotes.files())) {
      const copy = remotes.copyOf(blob.blobId);
      if (copy === undefined || !remotes.hasIntactCopy(blob.blobId)) continue;
      const { bucket, key } = copy;
      const bytes = bucket.damaged(key, random.pick(damages));
      const isSpared = (file: FileRecord) => bucket.isIntact(key, remotes.copyOf(file.blob.blobId) ?? copy, bytes);
      if (!remotes.filesIn(key).every((file) => isSpared(file) || isKeptByNode(world, file))) continue;
      bucket.tamper(key, bytes);
      world.trace.record("damaged", key);
      return () => undefined;
    }
    return undefined;
  },
};

/** Corrupts a copy on a node, even the only one, if the remote has an intact one that counts. */
export const rotCopyBesideRemote: Fault = {
  inject(world, random) {
    const { remotes, copies } = world.checks;
    for (const { blob, remote } of random.shuffled(remotes.files())) {
      const [holder] = random.shuffled(copies.holdersOf(blob.blobId));
      if (holder === undefined || remote?.state !== "present" || !remotes.hasIntactCopy(blob.blobId)) continue;
      world.node(holder).rot(blob.blobId, random);
      return () => undefined;
    }
    return undefined;
  },
};

/** Whether a node has an intact copy that it is not about to give up on a proof that it already has. */
function isKeptByNode(world: World, file: FileRecord): boolean {
  const { copies, remotes } = world.checks;
  const { blobId } = file.blob;
  return remotes.members.some(
    (member) =>
      isStaying(member) &&
      copies.holdersOf(blobId).includes(member.id) &&
      world.node(member.id).hasDurably(blobId) &&
      hasNoPendingDeletion(world, file, [member.id]),
  );
}

/** Starts to remove a remote, and mostly cancels that. A remote that is gone is added again by `runRemoteOperator`. */
export const drainRemote: Fault = {
  inject(world, random) {
    const { name } = random.pick(world.buckets);
    operate(world, random, ({ remotes }) => remotes.remove(name, { deletesObjects: true, consent: "all" }));
    return () => {
      if (random.happens(0.8)) operate(world, random, ({ remotes }) => remotes.cancel(name));
    };
  },
};

function operatorAction(action: (service: Service, name: string) => Promise<unknown>): Fault {
  return {
    inject(world, random) {
      const { name } = random.pick(world.buckets);
      operate(world, random, (service) => action(service, name));
      return () => undefined;
    },
  };
}

export const verifyRemote = operatorAction(({ remotes }, name) =>
  remotes.verify(name, undefined, new AbortController().signal),
);
export const backUpToRemote = operatorAction(({ remotes }, name) => remotes.backUp(name, new AbortController().signal));
export const rotateRemoteKey = operatorAction(({ remotes }, name) => remotes.set(name, { rotateKey: true }));

function operate(world: World, random: SeededRandom, action: (service: Service) => Promise<unknown>): void {
  void callNode(world, random.pick(world.nodes).id, action);
}
