import { z } from "zod";
import { idSchema } from "../../base/id-schema.ts";
import { logIndex, parseBackupId, parseClusterId, parseIncarnation, parseNodeId } from "../../base/ids.ts";
import { firstLevel } from "../../catalog/model/level.ts";

const address = z.object({ host: z.string().min(1).max(255), port: z.number().int().min(0).max(65_535) });
const memberInfo = z.object({
  id: idSchema(parseNodeId),
  incarnation: idSchema(parseIncarnation),
  role: z.enum(["voter", "storage"]),
  zone: z.string().max(255),
  api: address,
  peer: address,
});
const index = z.number().int().min(0).max(Number.MAX_SAFE_INTEGER).transform(logIndex);
/** By a newer release: a member of a kind that is not known here has no vote, and one in an unknown state is still there. */
const lenientMemberInfo = memberInfo.extend({ role: memberInfo.shape.role.catch("storage") });
const member = lenientMemberInfo.extend({
  state: z.enum(["member", "draining", "leaving", "lost"]).catch("member"),
  life: index,
});

/** The members of a group at the entry `applied`, which orders the rosters of a group. */
const roster = z.object({
  clusterId: idSchema(parseClusterId),
  clusterName: z.string().max(255),
  applied: index,
  members: z.array(member).max(1_000).readonly(),
});

/** A node's introduction to one that may not be a member of its group. */
const hello = z
  .object({
    /** This node as it describes itself, from its own configuration and data directory. */
    self: lenientMemberInfo,
    /** The group as this node knows it; undefined while it belongs to none. */
    roster: roster.optional(),
    /** The backup that the catalog of a node without a group came from. */
    restored: idSchema(parseBackupId).optional(),
    /** The highest level (`catalog/model/level.ts`) that a node without a group can follow; the first release does not say. */
    level: z.number().int().min(firstLevel).optional(),
    /** The cluster that a node without a group is configured for. */
    clusterName: z.string().max(255).optional(),
  })
  .transform((fields) => ({ ...fields, roster: fields.roster }));

/** Before a node founds or enters a group with it, both must mean the same by its role. */
const newNodeHello = z.object({ self: memberInfo });

export type Roster = Readonly<z.output<typeof roster>>;
export type Hello = Readonly<z.output<typeof hello>>;

/** A node's introduction as JSON, with the fields of the schema alone. */
export function encodeHello(introduction: Hello): string {
  return JSON.stringify(hello.parse(introduction));
}

/** The introduction, or undefined when the text is anything else. Fields of newer releases are ignored. */
export function parseHello(text: string): Hello | undefined {
  try {
    const json: unknown = JSON.parse(text);
    const decoded = hello.safeParse(json).data;
    return decoded?.roster !== undefined || newNodeHello.safeParse(json).success ? decoded : undefined;
  } catch {
    return undefined; // not JSON
  }
}
