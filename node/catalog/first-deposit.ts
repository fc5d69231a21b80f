/**
 * The most frequent command: new bytes under a new name, with all copies made. Its rows have the fields of the command as
 * they are encoded, so they are written here from these. `decide` comes to the same in more time, and decides all that
 * differs in any way.
 */
import type { LogIndex, NodeId, ReplicaCount, Staged } from "../base/ids.ts";
import { keepDeposited } from "./answers.ts";
import { defaultContentType } from "./deposit-copies.ts";
import type { Draft } from "./draft.ts";
import { encodeFields, type Fields } from "./fields.ts";
import { rulesOfClient } from "./folders/lookup.ts";
import { bucketBeingDeleted } from "./folders/write.ts";
import { blobKeyIn, fileKeyIn } from "./keys.ts";
import { holdsAt } from "./level.ts";
import { memberInLife } from "./members.ts";
import type { FileName } from "./names.ts";
import { defaultCount } from "./replica-count.ts";
import { usualCount } from "./rules.ts";
import { fileOfValue } from "./tables.ts";
import type { ClientRecord, MemberRecord, Outcome, WallMs } from "./types.ts";

/** Numbers among the optional fields of a deposit. */
const command = { attributes: 2, isNewVersion: 3, keepsAnswer: 4, provenBy: 5 } as const;
/** And among those of a file's row. */
const row = { attributes: 2, hasUsualCount: 3 } as const;
/** Among attributes: what clients and S3 say of most files. */
const plainAttributes: readonly unknown[] = [1, 2, 11, 12];
/** How the row of a file marks a replica that is there. */
const presentMark = 0;

type CopyFields = readonly [node: NodeId, life: LogIndex, staged: Staged];
/** The fields of a deposit in the order of `command-layouts.ts`. */
type DepositFields = readonly [
  clientId: Buffer,
  name: FileName,
  blobId: Buffer | null,
  sizeBytes: number,
  sha256: Buffer,
  contentType: string | null,
  replicas: ReplicaCount | null,
  defaultReplicas: ReplicaCount,
  copies: readonly CopyFields[],
  ranking: unknown,
  preconditions: readonly [ifMatch: unknown, ifNoneMatch: unknown] | null,
  at: WallMs,
  extras?: Fields,
];

/** Decides a deposit, of which these are the fields, as `decide` does; undefined, if that has to see to it. */
export function decideFirst(draft: Draft, index: LogIndex, fields: Fields): Outcome | undefined {
  const deposit = fields as unknown as DepositFields;
  const [client, name, blobId, sizeBytes, sha256, type, asked, usual, copies, , preconditions, at, extras] = deposit;
  if (blobId === null || (preconditions !== null && preconditions[0] !== null)) return undefined;
  const said = extras === undefined ? {} : plainExtras(extras);
  const depositor = draft.depositor(client);
  if (said === undefined || depositor === undefined || !mayDeposit(depositor.client, said.provenBy)) return undefined;
  const { members, level } = draft.group;
  const rules = rulesOfClient(draft, depositor.client, name);
  if (rules.s3Versions !== undefined || rules.retention !== undefined) return undefined;
  const { clientId, folders } = depositor.client;
  if (folders !== undefined && bucketBeingDeleted(draft, clientId, name) !== undefined) return undefined;
  const replicas = asked ?? defaultCount(usualCount(rules, undefined, usual), members);
  if (copies.length !== replicas || !copies.every((copy) => isCounted(copy, members))) return undefined;
  const key = fileKeyIn(client, name);
  if (draft.get(key) !== undefined) return undefined;

  const behind: unknown[] = said.attributes === undefined ? [] : [row.attributes, said.attributes];
  if (asked === null && holdsAt(level, "a usual count is known as such")) behind.push(row.hasUsualCount, true);
  const present = copies.flatMap(([node, , staged]) => [node, presentMark, staged]);
  const record: unknown[] = [blobId, sizeBytes, sha256, type ?? defaultContentType, replicas, index, at, at, present];
  if (behind.length > 0) record.push(behind);
  const value = encodeFields(record);
  const nodes = copies.map(([node]) => node);
  draft.write(key, value);
  draft.write(blobKeyIn(blobId, 0), encodeFields([sizeBytes, sha256, client, name, nodes]), true);
  draft.counts.countWhole({ clientId, sizeBytes, replicas, nodes });
  if (said.keepsAnswer === true) draft.put(keepDeposited(index, "created", record));
  // Only the door that waits for it reads the record.
  return {
    type: "deposited",
    how: "created",
    get record() {
      return fileOfValue(clientId, name, value);
    },
  };
}

interface Said {
  attributes?: Fields;
  keepsAnswer?: true;
  provenBy?: Buffer;
}

/** Undefined, if there are others than those that are usual. */
function plainExtras(extras: Fields): Said | undefined {
  const said: Said = {};
  for (let at = 0; at < extras.length; at += 2) {
    const value = extras[at + 1];
    switch (extras[at]) {
      case command.attributes:
        if (!arePlain(value as Fields)) return undefined;
        said.attributes = value as Fields;
        break;
      case command.isNewVersion:
        break; // without a file there it is one anyway
      case command.keepsAnswer:
        said.keepsAnswer = true;
        break;
      case command.provenBy:
        said.provenBy = value as Buffer;
        break;
      default:
        return undefined;
    }
  }
  return said;
}

/** Whether the row has the attributes as the command has them: empty ones are left out there. */
function arePlain(attributes: Fields): boolean {
  for (let at = 0; at < attributes.length; at += 2)
    if (!plainAttributes.includes(attributes[at]) || attributes[at + 1] === "") return false;
  return attributes.length > 0;
}

/** Whether nothing limits what the client deposits, and its own secret proves the command. */
function mayDeposit({ quotaBytes, isDisabled, secretHash }: ClientRecord, provenBy: Buffer | undefined): boolean {
  if (quotaBytes !== undefined || isDisabled === true) return false;
  return provenBy === undefined || secretHash.startsWith(provenBy.toString("hex"));
}

/** Whether the copy counts as a replica. */
function isCounted([node, life, staged]: CopyFields, members: readonly MemberRecord[]): boolean {
  const member = memberInLife(members, node, life);
  return member?.state === "member" && !member.away && staged > member.collectionFence;
}
