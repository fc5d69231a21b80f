/**
 * Builds the initial catalog of a new cluster, either empty or from a backup. These rows are written directly, before
 * any log entry is applied.
 */

import { type LogIndex, logIndex, term, writeSequence } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import type { Configuration } from "../../raft/types.ts";
import { pausedWebhooks } from "../events/pause-webhooks.ts";
import { firstLevel, hasFeature } from "../model/level.ts";
import type { CatalogView, Founding, MemberInfo, MemberRecord, Write } from "../model/types.ts";
import { DigestAccumulator } from "../tables/digest.ts";
import { encodeEncryptionRun, readEncryptionRun } from "../tables/encryption-run.ts";
import { webhooksKey } from "../tables/event-keys.ts";
import { ancestorsKey, encryptionRunKey, levelKey, membersKey, storeSettingsKey } from "../tables/keys.ts";
import { encodeAncestors, readLineage } from "../tables/lineage.ts";
import { encodeMembers, levelOfMember } from "../tables/member-codec.ts";
import { type CatalogMeta, currentFormat, metaWrite, readMeta } from "../tables/meta.ts";
import { readLevel, readMembers } from "../tables/read-rows.ts";
import { encodeLevel } from "../tables/row-codec.ts";
import { encodeStoreSettings, foundingSettings } from "../tables/store-settings.ts";
import { noTotals } from "../tables/totals.ts";

/**
 * The seeds as the first catalog lists them, sorted by id. If none is a voter, the first automatic one is; the leader
 * chooses the other voters. Settings that `level` cannot store are left out, and their node warns of that when it
 * starts. The cluster id is a digest of the result, so these rules must never change.
 */
export function foundingMembers(seeds: readonly MemberInfo[], level: number): readonly MemberInfo[] {
  const hasVoter = seeds.some(({ role }) => role === "voter");
  const firstVoter = hasVoter ? undefined : sorted(seeds).find(({ isAutomatic }) => isAutomatic);
  return sorted(seeds).map((seed): MemberInfo => {
    const { id, incarnation, zone, api, peer, machine, isAutomatic } = seed;
    const required = { id, incarnation, role: seed === firstVoter ? "voter" : seed.role, zone, api, peer };
    if (levelOfMember(seed) > level) return required;
    return { ...required, ...(machine === undefined ? {} : { machine }), ...(isAutomatic && { isAutomatic }) };
  });
}

/**
 * The initial catalog of a cluster, identical on every seed node. It holds the founding members and acts as a snapshot
 * at index 1 of term 1. Members with the role `storage` are Raft learners.
 */
export function foundingWrites(founding: Founding): { readonly writes: readonly Write[]; readonly meta: CatalogMeta } {
  const members = founders(founding.members, logIndex(1));
  const { level } = founding;
  const rows = [
    { key: membersKey, value: encodeMembers(members) },
    ...(level === firstLevel ? [] : [{ key: levelKey, value: encodeLevel(level) }]),
    ...(hasFeature(level, "bucketOptions")
      ? [{ key: storeSettingsKey, value: encodeStoreSettings(foundingSettings) }]
      : []),
  ];
  const digest = new DigestAccumulator();
  for (const { key, value } of rows) digest.add(key, value);
  const meta: CatalogMeta = {
    clusterId: founding.clusterId,
    clusterName: founding.clusterName,
    applied: { index: logIndex(1), term: term(1) },
    configuration: configurationOf(members),
    digest: digest.value,
    totals: noTotals,
    format: currentFormat,
  };
  return { writes: [...rows, metaWrite(meta)], meta };
}

/**
 * The writes that turn a backup's catalog into the initial catalog of a new cluster. The log index and the file
 * versions continue from the backup, but the memberships are new. Nodes that are not in the new cluster are marked as
 * lost, so that their replicas are reassigned. The webhooks are paused. Encrypting existing files stops, because it
 * deletes plain blobs that the replaced metadata may need.
 */
export function restoredWrites(backup: CatalogView, founding: Founding): readonly Write[] {
  const before = readMeta(backup);
  const previous = readMembers(backup);
  const current = founders(foundingMembers(founding.members, readLevel(backup)), before.applied.index);
  const lost = previous
    .filter(({ id }) => !current.some((member) => member.id === id))
    .map((member): MemberRecord => ({ ...member, state: "lost" }));
  const rows = [{ key: membersKey, value: encodeMembers(sorted([...current, ...lost])) }];
  if (hasFeature(founding.level, "lineage"))
    rows.push({ key: ancestorsKey, value: encodeAncestors(readLineage(backup)) });
  const webhooks = pausedWebhooks(backup, "restored");
  if (webhooks !== undefined) rows.push({ key: webhooksKey, value: webhooks });
  const run = readEncryptionRun(backup);
  if (run?.isRunning === true)
    rows.push({ key: encryptionRunKey, value: encodeEncryptionRun({ ...run, isRunning: false }) });
  const digest = new DigestAccumulator(before.digest);
  for (const { key, value } of rows) {
    const replaced = backup.get(key);
    if (replaced !== undefined) digest.remove(key, replaced);
    digest.add(key, value);
  }
  const { clusterId, clusterName } = founding;
  const configuration = configurationOf(current);
  return [...rows, metaWrite({ ...before, clusterId, clusterName, configuration, digest: digest.value })];
}

function founders(seeds: readonly MemberInfo[], membershipEpoch: LogIndex): readonly MemberRecord[] {
  const members = seeds.map(
    (info): MemberRecord => ({
      ...info,
      state: "member",
      away: false,
      membershipEpoch,
      collectionFence: writeSequence(0),
    }),
  );
  invariant(
    new Set(members.map(({ id }) => id)).size === members.length,
    () => "two founding members have the same id",
  );
  return sorted(members);
}

function sorted<Member extends MemberInfo>(members: readonly Member[]): readonly Member[] {
  return [...members].sort((a, b) => (a.id < b.id ? -1 : 1));
}

function configurationOf(members: readonly MemberRecord[]): Configuration {
  const idsOf = (role: MemberRecord["role"]) => members.filter((member) => member.role === role).map(({ id }) => id);
  const voters = idsOf("voter");
  invariant(voters.length > 0, () => `no voter among ${members.length} founding members`);
  return { voters, outgoing: [], learners: idsOf("storage"), learnersNext: [] };
}
