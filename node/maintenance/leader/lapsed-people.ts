/** The leader's job that removes people from an identity provider, and their keys, once their time has passed. */

import { hasLapsed } from "../../catalog/apply/prechecks.ts";
import { decodeKeyId, readAccessKey, readRootKey } from "../../catalog/tables/access-keys.ts";
import { externalKeyRange } from "../../catalog/tables/keys.ts";
import { rangePages } from "../../catalog/tables/range-pages.ts";
import type { AgeClock } from "../../consensus/cluster-clock.ts";
import type { Replication } from "../../consensus/types.ts";
import { inSteps, type ScanStep } from "./in-steps.ts";

export interface LapsedPeopleOptions {
  readonly cluster: Pick<Replication, "catalog" | "propose">;
  readonly clock: AgeClock;
}

/** A lapsed row is refused at once, so this only decides how soon its place is free. */
const pauseMs = 600_000;

export function lapsedPeople({ cluster, clock }: LapsedPeopleOptions): ScanStep {
  async function* pass(): AsyncGenerator<void, void> {
    const clientId = readRootKey(cluster.catalog)?.clientId;
    if (clientId === undefined) return;
    for await (const rows of rangePages(cluster, externalKeyRange(clientId))) {
      if (rows.length === 0) return;
      const at = clock.wallMs();
      const keys = rows.flatMap(({ value }) => readAccessKey(cluster.catalog, decodeKeyId(value)) ?? []);
      const keyIds = keys.filter((key) => hasLapsed(key, at)).map(({ keyId }) => keyId);
      if (keyIds.length > 0) await cluster.propose({ type: "remove-lapsed", keyIds, at });
      yield;
    }
  }
  return inSteps({ pass, pause: { clock, ms: pauseMs } });
}
