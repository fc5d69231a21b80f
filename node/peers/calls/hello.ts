/**
 * The response to the `hello` call, in which a node describes itself and its cluster. Nodes use it to found a cluster,
 * to join one, and to learn of membership changes.
 */

import { z } from "zod";
import { idSchema } from "../../base/id-schema.ts";
import {
  type LogIndex,
  logIndex,
  parseBackupId,
  parseClusterId,
  parseIncarnation,
  parseNodeId,
} from "../../base/ids.ts";
import { parseJson } from "../../base/json.ts";
import { firstLevel } from "../../catalog/model/level.ts";

const address = z.object({ host: z.string().min(1).max(255), port: z.number().int().min(0).max(65_535) });
const memberInfo = z.object({
  id: idSchema(parseNodeId),
  incarnation: idSchema(parseIncarnation),
  role: z.enum(["voter", "storage"]),
  isAutomatic: z.literal(true).optional(),
  zone: z.string().max(255),
  machine: z.string().max(255).optional(),
  api: address,
  peer: address,
});
const index = z.number().int().min(0).max(Number.MAX_SAFE_INTEGER).transform(logIndex);
/**
 * Accepts values from newer releases: an unknown role counts as non-voting, and an unknown state as an ordinary member.
 */
const lenientMemberInfo = memberInfo.extend({ role: memberInfo.shape.role.catch("storage") });
const member = lenientMemberInfo.extend({
  state: z.enum(["member", "draining", "leaving", "lost"]).catch("member"),
  /** The membership epoch: the index of the log entry that added this member. The name is fixed by the wire format. */
  life: index,
});

/** A cluster's members as of the log index `applied`. Of two rosters, the one with the higher index is newer. */
const roster = z.object({
  clusterId: idSchema(parseClusterId),
  clusterName: z.string().max(255),
  applied: index,
  members: z.array(member).max(1_000).readonly(),
  /** The number in the last node id that an invitation has handed out. Releases before 0.6 omit it. */
  lastInvited: z.number().int().min(0).optional(),
});

/** A node's self-description. The receiver need not be a member of the same cluster. */
const hello = z.object({
  /** The sender, according to its own configuration and data directory. */
  self: lenientMemberInfo,
  /** The cluster as the sender knows it; undefined until the sender belongs to a cluster. */
  roster: roster.optional(),
  /** For a node without a cluster: the backup from which its catalog was restored. */
  restored: idSchema(parseBackupId).optional(),
  /**
   * For a node without a cluster: the highest level (`catalog/model/level.ts`) it supports. The first release omits
   * it.
   */
  level: z.number().int().min(firstLevel).optional(),
  /** For a node without a cluster: the cluster name in its configuration. */
  clusterName: z.string().max(255).optional(),
});

/** A node without a cluster must have a known role: both sides must agree on it before they found or join a cluster. */
const newNodeHello = z.object({ self: memberInfo });

type WireHello = Readonly<z.output<typeof hello>>;
type WireRoster = z.output<typeof roster>;
type Member = Omit<WireRoster["members"][number], "life"> & { readonly membershipEpoch: LogIndex };
export type Roster = Readonly<Omit<WireRoster, "members"> & { members: readonly Member[] }>;
export type Hello = Omit<WireHello, "roster"> & { readonly roster: Roster | undefined };

/** Encodes a `Hello` as JSON, dropping fields that are not in the schema. */
export function encodeHello({ roster: given, ...introduction }: Hello): string {
  const members = given?.members.map((each) => ({ ...each, life: each.membershipEpoch }));
  return JSON.stringify(hello.parse({ ...introduction, roster: given && { ...given, members } }));
}

/** Parses a `Hello`; returns undefined if the text is invalid. Fields added by newer releases are ignored. */
export function parseHello(text: string): Hello | undefined {
  const json = parseJson(text);
  const decoded = hello.safeParse(json).data;
  if (decoded?.roster === undefined)
    return decoded && newNodeHello.safeParse(json).success ? { ...decoded, roster: undefined } : undefined;
  const members = decoded.roster.members.map(({ life, ...each }) => ({ ...each, membershipEpoch: life }));
  return { ...decoded, roster: { ...decoded.roster, members } };
}
