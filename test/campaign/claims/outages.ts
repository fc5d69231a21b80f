/** Faults that last until an operator ends them, and the advised steps that do so. */

import type { ClusterMember } from "../../support/cluster-member.ts";
import { testEncryptionKey } from "../../support/cluster-options.ts";
import { pick, type Random, shuffled } from "../../support/seeded-random.ts";
import { type ClaimsSite, deposit, minFreeBytes, remoteFolder, storeVariables } from "./claims-site.ts";

const wrongKey = `wrong-key:${Buffer.alloc(32, 8).toString("base64")}`;

export interface Outage {
  readonly name: string;
  /** The code of the step that every node must come to advise. */
  readonly step: string;
  /** Returns false if this machine does not allow the fault. */
  inject(site: ClaimsSite, random: Random): Promise<boolean>;
  /** Takes the step for the nodes that it names. */
  takeStep(site: ClaimsSite, named: readonly ClusterMember[]): Promise<void>;
}

export const outages: readonly Outage[] = [
  {
    name: "a node stays dead",
    step: "start-nodes",
    async inject({ cluster }, random) {
      await pick(cluster.members, random).kill();
      return true;
    },
    async takeStep(_site, named) {
      for (const member of named) member.start();
    },
  },
  {
    name: "only one node has the key",
    step: "restart-with-key",
    async inject({ cluster }, random) {
      await restartWithKey(shuffled(cluster.members, random).slice(1), wrongKey);
      return true;
    },
    takeStep: (_site, named) => restartWithKey(named, testEncryptionKey),
  },
  {
    name: "a disk stays full",
    step: "free-space",
    async inject({ smallDisks }) {
      // The node keeps space for its log. Otherwise it could exit, a new fault that no claim foresees.
      for (const disk of smallDisks.values()) disk.fill(minFreeBytes / 2);
      return smallDisks.size > 0;
    },
    async takeStep({ smallDisks }, named) {
      for (const { id } of named) smallDisks.get(id)?.free();
    },
  },
  {
    name: "a remote stays dead",
    step: "reach-remote",
    async inject(site) {
      await site.store.stop();
      // An idle cluster would notice only at its next probe.
      await deposit(site, `${remoteFolder}waiting`);
      return true;
    },
    async takeStep({ store }) {
      await store.start(storeVariables);
    },
  },
];

async function restartWithKey(members: readonly ClusterMember[], key: string): Promise<void> {
  for (const member of members) {
    await member.stop();
    member.environment["DEPOSITO_ENCRYPTION_KEY"] = key;
    member.start();
  }
}
