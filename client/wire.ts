/**
 * The JSON of the HTTP API: a zod schema and a type for each request and response. Nodes use the schemas to validate
 * requests and to generate the OpenAPI document. The client library uses only the types, because newer nodes may send
 * additional fields.
 */

import { z } from "zod";
import { author } from "./wire/author.ts";
import { consequences } from "./wire/consequence.ts";
import { failureCost, healthProblem, writes } from "./wire/health.ts";
import { nextPage, pageQuery, pageSize } from "./wire/list-page.ts";
import { backupStatus, mirrorStatus, remoteStatus } from "./wire/remote-status.ts";
import { givenRight, rightExceptions, rights } from "./wire/right.ts";
import { storeSettings } from "./wire/store-settings.ts";
import { webhookEntry } from "./wire/webhook.ts";

export const time = z.iso
  .datetime()
  .meta({ description: "RFC 3339, UTC, with milliseconds", example: "2026-03-01T12:00:00.000Z" });
const clientId = z.uuidv4().meta({ description: "The id of a client (an account)" });
const nodeId = z.string().meta({ description: "A node's name in the configuration", example: "n1" });
const nonNegativeInt = z.int().min(0);
const rootFlag = z.boolean().optional().meta({
  description: "True for the root key, which also signs in as operator and cannot be removed",
});

/**
 * `type/subtype` with optional parameters (RFC 9110 §8.3.1), in printable ASCII, at most 255 characters. Neither type
 * nor subtype may start with `*`, which denotes a media range.
 */
export const mediaType = z
  .string()
  .max(255)
  .regex(
    /^[!#$%&'+.^_`|~0-9A-Za-z-][!#$%&'*+.^_`|~0-9A-Za-z-]*\/[!#$%&'+.^_`|~0-9A-Za-z-][!#$%&'*+.^_`|~0-9A-Za-z-]*(?:[ \t]*;[\t\x20-\x7e]*)?$/,
    "must be a media type, like image/jpeg",
  )
  .meta({ description: "A media type", example: "image/jpeg" });

/** The body of every error response (RFC 9457). */
export const problemDocument = z
  .object({
    type: z.string().meta({
      description: "The path of the page that explains this problem type",
      example: "/problems/file-not-found",
    }),
    title: z.string(),
    status: z.int(),
    detail: z.string().meta({ description: "What went wrong with this request" }),
    instance: z.string().meta({ description: "The request id, as in X-Request-Id" }),
    consequences,
    consent: z.string().optional().meta({ description: "The `Deposito-Consent` that accepts `consequences`" }),
  })
  .meta({ id: "Problem" });
export type ProblemDocument = z.infer<typeof problemDocument>;

const label = z
  .string()
  .min(1)
  .max(200)
  .refine((text) => text.isWellFormed(), "has an unpaired surrogate");

/** The optional body of `POST /v1/clients`. */
export const registerClientRequest = z.strictObject({ label: label.optional() }).meta({ id: "RegisterClientRequest" });
export type RegisterClientRequest = z.infer<typeof registerClientRequest>;

/** The response to `POST /v1/clients`. */
export const registeredClient = z
  .object({
    clientId,
    secret: z.string().meta({ description: "The client's secret, which is returned only once" }),
    label: z.string().nullable(),
    createdAt: time,
  })
  .meta({ id: "RegisteredClient" });
export type RegisteredClient = z.infer<typeof registeredClient>;

const formerVersions = z.object({ count: nonNegativeInt, bytes: nonNegativeInt }).optional().meta({
  description:
    "Earlier versions: replaced or deleted files that can still be restored. They are not counted as files. Omitted for a key limited to a folder",
});

/** The response to `GET /v1/clients/me`. */
export const clientAccount = z
  .object({
    clientId,
    label: z.string().nullable(),
    files: nonNegativeInt,
    bytes: nonNegativeInt,
    replicaBytes: nonNegativeInt.meta({ description: "The sum of size × replica count over all files" }),
    formerVersions,
    versionBytes: nonNegativeInt.optional().meta({
      description:
        "The bytes in `formerVersions` that belong to S3 versions. They count towards the quota in addition to `bytes`. Omitted if there are none, and for a key limited to a folder",
    }),
    quotaBytes: nonNegativeInt.nullable().meta({
      description:
        "The maximum total size of the client's files, regardless of their replica counts; null for no quota",
    }),
    createdAt: time,
    root: rootFlag,
    operator: z.literal(true).optional().meta({
      type: "boolean",
      description: "Set if the caller may use the operator routes",
    }),
    keyId: z
      .string()
      .optional()
      .meta({ description: "The id that the caller signed in with. Only in its own account" }),
    user: z.string().optional().meta({ description: "The caller's name, if the caller is a user" }),
    displayName: z.string().optional().meta({ description: "For a person from the OpenID provider: their name there" }),
    rights: rights.optional().meta({ description: "What the caller may do. Only in its own account" }),
    exceptions: rightExceptions,
    fullAccess: z.boolean().optional().meta({
      description: "Whether the caller may also manage keys and users. Only in its own account",
    }),
  })
  .meta({ id: "ClientAccount" });
export type ClientAccount = z.infer<typeof clientAccount>;

/** The response to `POST /v1/clients/me/secret`. */
export const rotatedSecret = z.object({ clientId, secret: z.string() }).meta({ id: "RotatedSecret" });
export type RotatedSecret = z.infer<typeof rotatedSecret>;

const placedReplica = z.object({
  node: nodeId,
  remote: z.boolean().optional().meta({ description: "True if the holder is a remote. `node` is then its name" }),
  backup: z
    .boolean()
    .optional()
    .meta({ description: "True for the copy on the backup, which is not one of `replicas`" }),
  state: z.enum(["present", "missing", "damaged", "away"]).meta({
    description:
      "`present`: stored durably on the node; `missing`: still to be created; `damaged`: found corrupt, absent or unreadable, and to be re-created; `away`: stored on a node that is unreachable",
  }),
  verifiedAt: time.optional().meta({
    description:
      "The replica was last verified in full after this time. Omitted if it has not been verified since it was created, and for a remote",
  }),
});

const unsafeStates = ["short", "at-risk", "unreachable", "lost"] as const;
const fileState = z.enum(["safe", ...unsafeStates]).meta({
  description:
    "The file's health. `safe`: the requested number of replicas is readable, on as many machines as possible; `short`: more than one is readable, but too few or on too few machines; `at-risk`: only one of several is readable; `unreachable`: none is readable until a node that holds one returns; `lost`: no node holds a replica that it can read. A file that is `undecryptable` is `unreachable` or `lost` too",
});
const colocated = z.boolean().optional().meta({
  description: "True if the file is `short` only because replicas share a machine while another machine has none",
});
const undecryptable = z.boolean().optional().meta({
  description:
    "True if no running node has the file's encryption key. The file is then `unreachable`, or `lost` once the operator has started over with another key. Its replicas are kept and repaired",
});
const onDemand = z.boolean().optional().meta({
  description:
    "True if the file is `at-risk` because `deposito restore --on-demand` has left it on its remote. No node accepts a replica until the remote is taken over",
});
const remedy = z.enum(["wait", "add-node", "return-node", "deposit"]).meta({
  description:
    "How to make the file safe; omitted if it is safe. `wait`: replicas are being created; `add-node`: too few nodes can accept a replica, so add a node, free up space or lower the replica count; `return-node`: bring an unreachable node or remote back; `deposit`: deposit the bytes again",
});

/** File metadata other than the replica count and media type. Requests and records use the same fields. */
const optionalMetadata = {
  description: z
    .string()
    .max(1000, "must have at most 1000 characters")
    .regex(/^[^\p{Cc}\p{Cs}]*$/u, "must be one line of text")
    .meta({
      description: "A human-readable description of the file. An empty string removes it",
      example: "the cat on the roof",
    }),
  sourceModifiedAt: z
    .string()
    .regex(/^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z)?$/, "must be a time in UTC, such as 2026-03-01T12:00:00.000Z")
    .refine((text) => text === "" || isTime(text), "is not a valid date and time")
    .overwrite(inMilliseconds)
    .meta({
      description: "The modification time of the client's original file. An empty string removes it",
      example: "2026-03-01T12:00:00.000Z",
    }),
  sourceMode: z
    .string()
    .regex(/^([0-7]{4})?$/, "must be four octal digits, such as 0644")
    .meta({
      description: "The permissions of the client's original file, in octal. An empty string removes them",
      example: "0644",
    }),
};

/** Whether `text` is a valid date and time. `Date.parse` alone would accept 30 February as a day in March. */
export function isTime(text: string): boolean {
  return z.regexes.date.test(text.slice(0, 10)) && !Number.isNaN(Date.parse(text));
}

function inMilliseconds(text: string): string {
  const time = new Date(text);
  return Number.isNaN(time.getTime()) ? text : time.toISOString();
}

/** The metadata that a client can set on a file. `file-metadata.ts` maps each field to its HTTP header. */
export const fileMetadata = {
  replicas: z
    .int("must be an integer")
    .meta({ description: "How many replicas to keep: from 1 to the number of nodes that store replicas" }),
  contentType: mediaType,
  ...optionalMetadata,
};

export const lockedUntil = time.nullable().meta({
  description:
    "Until this time, nobody can destroy this version. If the file is replaced or deleted, it is kept as an earlier version. Null: locked until the client removes the S3 legal hold. Omitted if the version was never locked",
});

const recordFields = {
  name: z.string().meta({ example: "photos/cat.jpg" }),
  size: nonNegativeInt.meta({ description: "The size in bytes" }),
  sha256: z.string().regex(/^[0-9a-f]{64}$/),
  contentType: z.string(),
  replicas: z.int().min(1).meta({ description: "The requested number of replicas" }),
  explicitReplicas: z.boolean().optional().meta({
    description:
      "True if `replicas` was chosen for this file, so that no rule changes it. Omitted if it comes from a rule or the default",
  }),
  ...z.object(optionalMetadata).partial().shape,
  encryption: z.enum(["sse-s3", "sse-kms", "sse-c"]).optional().meta({
    description:
      "How the file is encrypted at rest; omitted if it is not. An `sse-c` file can be read only through S3, with its customer's key, and its `sha256` and `etag` identify its bytes without being their digest",
  }),
  masked: z.boolean().optional().meta({
    description:
      "True if `sha256` and `etag` are not the file's digest, because the node that answers lacks the file's encryption key",
  }),
  version: nonNegativeInt.meta({
    description: "Increases with every change to the file. Version numbers are cluster-wide",
  }),
  etag: z.string().meta({ description: "The file's entity tag: the quoted sha256" }),
  createdAt: time,
  updatedAt: time.meta({ description: "When any part of the record last changed, including the replica count" }),
  modifiedAt: time.optional().meta({
    description: "When the bytes or the media type last changed. Omitted if equal to `updatedAt`",
  }),
  lockedUntil: lockedUntil.optional(),
  state: fileState,
  colocated,
  undecryptable,
  onDemand,
  remedy: remedy.optional(),
  placement: z.array(placedReplica),
};

/** A file's record: its metadata, health and replica placement. */
export const fileRecord = z
  .object({
    ...recordFields,
    author: author.optional().meta({ description: "Who made this version. Only `GET /v1/records/{name}` reports it" }),
  })
  .meta({ id: "Record" });
export type FileRecordJson = z.infer<typeof fileRecord>;

/** What a deposit did. */
export const depositOutcome = z.enum(["created", "replaced", "replicas-changed", "unchanged"]);

/** The response to `PUT /v1/files/{name}`. */
export const depositResponse = z.object({ ...recordFields, outcome: depositOutcome }).meta({ id: "DepositAnswer" });
export type DepositAnswerJson = z.infer<typeof depositResponse>;

const partialMetadata = z.strictObject(fileMetadata).partial();
export type FileMetadataJson = z.infer<typeof partialMetadata>;

/** The body of `PATCH /v1/records/{name}`. Omitted fields are unchanged. */
export const editRequest = partialMetadata
  .extend({
    replicas: z
      .union([z.int(), z.literal("auto")], 'must be an integer or "auto"')
      .optional()
      .meta({
        description:
          "How many replicas to keep: from 1 to the number of nodes that store replicas. `auto` drops an explicit count, so that the file follows its folder's rule, or else gets the default",
      }),
    name: z.string().optional().meta({ description: "The file's new name", example: "photos/2026/cat.jpg" }),
    overwrite: z.boolean().optional().meta({
      description:
        "If false, the rename is refused when a file with the new name exists. By default, that file is replaced",
    }),
  })
  .meta({ id: "EditRequest" });
export type EditRequest = z.infer<typeof editRequest>;

/** The body of `POST /v1/copies/{name}`. Omitted fields are taken from the source file. */
export const copyRequest = partialMetadata
  .extend({
    from: z.string().meta({ description: "The name of the file to copy", example: "photos/cat.jpg" }),
    fromIfMatch: z.string().optional().meta({ description: "Copy only if the source file has this entity tag" }),
  })
  .meta({ id: "CopyRequest" });
export type CopyRequest = z.infer<typeof copyRequest>;

/** A boolean query parameter that defaults to false. */
export const flag = (description: string) =>
  z
    .enum(["true", "false"])
    .default("false")
    .transform((text) => text === "true")
    .meta({ type: "boolean", default: false, description });

/** The query of `GET /v1/records/{name}`. */
export const recordQuery = z.strictObject({
  verify: flag("If true, each reachable node verifies its replica by reading it in full before the response is sent"),
});

/** The query of `PATCH /v1/records/{name}`. */
export const editQuery = z.strictObject({
  dryRun: flag("If true, report the effect of the request without changing anything"),
});

const plannedFreeSpace = z.object({
  node: nodeId,
  roomAfter: nonNegativeInt.nullable().meta({
    description:
      "The node's approximate free space in bytes after the change, less the replicas that it has yet to create; null if the node has never reported its free space",
  }),
});

/** The response to `PATCH /v1/records/{name}?dryRun=true`. */
export const editPlan = z
  .object({
    consequences,
    replicas: z.int().min(1).meta({ description: "The replica count after the change" }),
    bytesToCopy: nonNegativeInt,
    bytesToFree: nonNegativeInt,
    copyTo: z.array(plannedFreeSpace).meta({ description: "Nodes that would create a replica" }),
    freeOn: z
      .array(plannedFreeSpace)
      .meta({ description: "Nodes that would delete their replica once enough other replicas are present" }),
    waitsFor: z.array(nodeId).optional().meta({
      description: "The nodes of `copyTo` that do not answer, and so cannot create their replica now. Absent if none",
    }),
    lacksSource: z.boolean().optional().meta({
      description: "True if the new replicas cannot be created now, because no replica of the file is readable",
    }),
  })
  .meta({ id: "EditPlan" });
export type EditPlanJson = z.infer<typeof editPlan>;

export const pageLimit = pageSize.default(100).meta({ type: "integer", minimum: 1, maximum: 1000, default: 100 });

export const lastUsedAt = time.nullable().meta({
  description:
    "The time of the last use, rounded down to the minute; null if never used. Up to an hour of uses is missing if the node that served them has crashed or does not answer",
});

/** A client as operators see it. */
export const clientEntry = clientAccount
  .omit({ keyId: true, user: true, rights: true, exceptions: true, fullAccess: true })
  .extend({
    disabled: z.boolean().meta({
      description: "If true, the client's credentials are refused as if they were unknown. Its files are kept",
    }),
    lastUsedAt,
  })
  .meta({ id: "ClientEntry" });
export type ClientEntry = z.infer<typeof clientEntry>;

/** The query of `GET /v1/clients`. */
export const clientsQuery = z.strictObject({
  after: clientId.optional().meta({ description: "The `next` value of the previous page" }),
  limit: pageLimit,
});

/** The response to `GET /v1/clients`. */
export const clientPage = z
  .object({ clients: z.array(clientEntry), next: clientId.nullable() })
  .meta({ id: "ClientPage" });
export type ClientPage = z.infer<typeof clientPage>;

/** The response to `DELETE /v1/clients/{id}`. */
export const clientRemoval = z
  .object({
    clientId,
    removed: z.boolean().meta({ description: "False while some of the client's files remain; repeat the request" }),
    files: nonNegativeInt.meta({ description: "The number of remaining files, including earlier versions" }),
    bytes: nonNegativeInt,
  })
  .meta({ id: "ClientRemoval" });
export type ClientRemoval = z.infer<typeof clientRemoval>;

/** The body of `PATCH /v1/clients/{id}`. Omitted fields are unchanged. */
export const clientEdit = z
  .strictObject({
    label: label.nullable().optional(),
    quotaBytes: nonNegativeInt.positive().nullable().optional(),
    disabled: z.boolean().optional(),
  })
  .meta({ id: "ClientEdit" });
export type ClientEdit = z.infer<typeof clientEdit>;

const keySettings = {
  label: label.nullable().optional(),
  can: z.enum(["read", "add", "write"]).meta({
    description:
      "The key's permissions. `read`: read files; `add`: also deposit files under new names; `write`: also change and delete files",
  }),
  folder: z.string().regex(/\/$/, "must end with /, or be / for all files").optional().meta({
    description: "Limits the key to files whose names start with this prefix. For all files send `/` or omit it",
    example: "photos/",
  }),
  endsAt: time.nullable().default(null).meta({ description: "When the key expires; null for never" }),
};

const maxFolders = 100;

/** Fields of `POST /v1/keys`. */
const chosenKeyFields = {
  folders: z
    .array(z.string().regex(/\/$/, "must end with /"))
    .min(1)
    .max(maxFolders)
    .optional()
    .meta({ description: "Limits the key to several folders. Use it instead of `folder`", example: ["a/", "b/"] }),
  keyId: z.string().optional().meta({
    description:
      "The key's id: 3 to 128 ASCII characters without spaces or any of `: / , =`, not a UUID, and unique in the cluster. Default: a generated id",
  }),
  secret: z.string().optional().meta({
    description: "The key's secret, 8 to 200 bytes. Requires `keyId`. Default: a generated secret",
  }),
  admin: z.boolean().optional().meta({
    description:
      "Whether the key also manages users and keys, sets rules and publishes. Only a `write` key for all files without an expiry can. Default: false",
  }),
};

/** A key with the same rights in all its folders. */
const newKey = z.strictObject({ ...keySettings, ...chosenKeyFields });
export type NewKey = z.input<typeof newKey>;

/** The body of `POST /v1/keys`. */
export const keyRequest = newKey
  .extend({
    can: z.enum([...keySettings.can.options, "custom"]).meta({
      description: `${keySettings.can.description}; \`custom\`: what \`rights\` gives`,
    }),
    rights: z.array(givenRight).min(1).max(maxFolders).readonly().optional().meta({
      description:
        "With `can: custom`: rights that differ by folder, in place of `folder` or `folders`. The key is then a service account of the caller",
    }),
    denied: z.array(z.string()).max(maxFolders).readonly().optional().meta({
      description: "With `rights`: the folders without any access. The limits of `PolicyFolders` then apply to both",
    }),
  })
  .meta({ id: "NewKey" });
export type KeyRequest = z.input<typeof keyRequest>;

const keyId = z
  .string()
  .meta({ description: "Used in place of the client id to authenticate, and as the S3 access key id" });

/** An access key: credentials that a client has in addition to its own id and secret. */
export const clientKey = z
  .object({
    keyId,
    label: z.string().nullable(),
    can: keySettings.can,
    folder: z.string().meta({
      description:
        "The key's folder; empty for all files. Several folders are joined by `, ` for display: use `folders`",
    }),
    folders: z.array(z.string()).optional().meta({ description: "The key's folders, if it has more than one" }),
    root: rootFlag,
    user: z.string().optional().meta({ description: "For the service account of a user: that user" }),
    userDisplayName: z
      .string()
      .optional()
      .meta({ description: "The name of that user at the OpenID provider, if any" }),
    parentKey: z.string().optional().meta({ description: "For a service account that ends with a key: that key" }),
    madeBy: z.string().optional().meta({
      description:
        "Who made the key, if that was recorded. A key that another key made has that key's maker. Shown only to callers with full access",
    }),
    disabled: z.boolean().optional().meta({ description: "Set for a service account that is disabled" }),
    admin: z.boolean().meta({
      description: "Whether the key manages users and keys, sets rules and publishes",
    }),
    rights: rights.optional().meta({
      description:
        "For a service account: what it may do. `can` and `folder` are then only a summary. Omitted once a listing has about 2 MiB of rights: `folder` then only counts the prefixes",
    }),
    denied: z.array(z.string()).readonly().optional().meta({
      description: "The folders that the key's own policy denies, if that policy consists of folders",
    }),
    exceptions: rightExceptions,
    endsAt: time.nullable().meta({ description: "When the key expires; null for never" }),
    createdAt: time,
    lastUsedAt,
  })
  .meta({ id: "ClientKey" });
export type ClientKey = z.infer<typeof clientKey>;

/** The response to `GET /v1/keys`. */
export const clientKeys = z.object({ keys: z.array(clientKey), next: nextPage }).meta({ id: "ClientKeys" });
export type ClientKeys = z.infer<typeof clientKeys>;

/** The query of `GET /v1/keys`. */
export const keysQuery = pageQuery.extend({
  user: z.string().optional().meta({ description: "Only the service accounts of this user" }),
});

/** The response to `POST /v1/keys`. */
export const createdKey = clientKey
  .extend({ secret: z.string().meta({ description: "The key's secret, which is returned only once" }) })
  .meta({ id: "MadeKey" });
export type MadeKey = z.infer<typeof createdKey>;

const wholeNumber = z
  .string()
  .regex(/^\d{1,16}$/, "must be a whole number")
  .transform(Number)
  .optional();
const instant = z.iso.datetime({ offset: true }).transform(Date.parse).optional();

/** The conditions of a filter. A file must meet all that are given. */
const fileFilterQuery = {
  name: z.string().min(1).max(1024).optional().meta({
    description:
      "Only files whose whole name, without its folders, matches this pattern, ignoring case and accents. `*` stands for any text. A pattern with `/` is for the whole name after the prefix",
    example: "*.pdf",
  }),
  minSize: wholeNumber.meta({ description: "Only files of at least so many bytes", example: "1048576" }),
  maxSize: wholeNumber.meta({ description: "Only files of at most so many bytes", example: "1048576" }),
  changedSince: instant.meta({
    description: "Only files that were modified at or after this time",
    example: "2026-03-01T12:00:00Z",
  }),
  changedBefore: instant.meta({
    description: "Only files that were last modified before this time",
    example: "2026-03-01T12:00:00Z",
  }),
  replicas: wholeNumber.meta({ description: "Only files with this requested number of replicas", example: "1" }),
  presentReplicas: wholeNumber.meta({
    description: "Only files with so many readable replicas. The copy on the backup is not counted",
    example: "1",
  }),
  lacksReplicas: z
    .enum(["true", "false"])
    .transform((text) => text === "true")
    .optional()
    .meta({ description: "Only files that have, or with `false` do not have, fewer readable replicas than requested" }),
  state: z
    .string()
    .transform((text) => text.split(",", fileState.options.length + 1))
    .pipe(z.array(z.enum(fileState.options)).max(fileState.options.length))
    .optional()
    .meta({ description: "Only files in one of these states, separated by commas", example: "at-risk,short" }),
};

/** The query of `GET /v1/records` and `GET /v1/usage`. */
export const listQuery = z.strictObject({
  prefix: z.string().default("").meta({ description: "Only names that start with this prefix" }),
  delimiter: z.string().min(1).optional().meta({
    description: "Names that contain the delimiter after the prefix are grouped into `prefixes`",
    example: "/",
  }),
  after: z.string().optional().meta({
    description: "Only names and prefixes that sort after this value. Pass the `next` value of the previous page",
  }),
  limit: pageLimit,
  ...fileFilterQuery,
});
export type ListQuery = z.infer<typeof listQuery>;

/** Each word is one more pass over every name that a search reads. */
const maxWords = 16;

/** The query of `GET /v1/records`. */
export const recordsQuery = listQuery.extend({
  search: z.string().min(1).optional().meta({
    description:
      "Only names that contain this text after the prefix, ignoring case and accents. A text with `*` also matches as a pattern for a whole file or folder name, such as `*.pdf`. With a delimiter, `prefixes` lists the folders, at any depth, whose own name matches. Of what lies in such a folder, only the files and folders whose own name matches too are listed. A short or empty page may still have a `next`",
    example: "cat",
  }),
  words: z
    .string()
    .regex(/\S/, "must contain a word")
    .transform((text) => text.trim().split(/\s+/, maxWords + 1))
    .refine((words) => words.length <= maxWords, `must contain at most ${maxWords} words`)
    .optional()
    .meta({
      description: `Like \`search\`, but with up to ${maxWords} words, separated by spaces. A name must contain them all, in any order`,
      example: "invoice 2026",
    }),
});

/** The fields of an answer that may omit names. */
export const partialMark = z.object({
  isPartial: z.boolean().optional().meta({
    description: "True if the caller may not list every name that the request covers, whether or not such files exist",
  }),
  fixedFolders: z.array(z.string()).readonly().optional().meta({
    description: "With `isPartial`, for a key whose folders never change: the answer omits only names outside these",
  }),
  hasWholeFolders: z.boolean().optional().meta({
    description: "With `isPartial`: true if the answer omits only names outside the folders that the caller has now",
  }),
});
export type PartialMark = z.infer<typeof partialMark>;

/** The response to `GET /v1/records`, ordered by the UTF-8 bytes of the names. */
export const recordPage = z
  .object({
    records: z.array(fileRecord),
    prefixes: z.array(z.string()),
    next: z.string().nullable().meta({ description: "Pass as `after` to get the next page; null on the last page" }),
    ...partialMark.shape,
  })
  .meta({ id: "RecordPage" });
export type RecordPage = z.infer<typeof recordPage>;

const usageFields = {
  files: nonNegativeInt,
  bytes: nonNegativeInt,
  replicaBytes: nonNegativeInt.meta({ description: "The sum of size × replica count over all files" }),
};

const folderUsage = z.object({
  prefix: z.string().meta({ example: "photos/" }),
  ...usageFields,
  folderMarkers: nonNegativeInt.optional().meta({
    description: "How many of `files` are empty and have a name that ends in `/`. Absent if there are none",
  }),
  modifiedAt: time.meta({ description: "When the bytes or the media type of any file in the folder last changed" }),
});
export type FolderUsage = z.infer<typeof folderUsage>;

/** The response to `GET /v1/usage`. */
export const usagePage = z
  .object({
    ...usageFields,
    folders: z.array(folderUsage).meta({
      description:
        "The totals for each of the `prefixes` that a listing would return. A large folder may continue on the next page; add up its entries",
    }),
    next: z.string().nullable().meta({
      description: "Pass as `after` to get the next page, and add up the totals of all pages; null on the last page",
    }),
    ...partialMark.shape,
  })
  .meta({ id: "UsagePage" });
export type UsagePage = z.infer<typeof usagePage>;

/** The query of `GET /v1/cluster/nodes/{id}/drain`. */
export const heldFilesQuery = z.strictObject({
  after: z.string().optional().meta({ description: "The `next` value of the previous page" }),
  limit: pageLimit,
});

/** The query of `GET /v1/cluster/unsafe-files`. */
export const unsafeFilesQuery = heldFilesQuery.extend({
  state: z.enum(unsafeStates).optional().meta({ description: "Only files in this state" }),
});

const unsafeFile = z.object({
  client: clientId,
  name: recordFields.name
    .optional()
    .meta({ description: "Omitted for operators, because file names are private to each client" }),
  blob: z.string().meta({ description: "The blob id, which identifies the file's bytes in the nodes' logs" }),
  earlier: z.boolean().optional().meta({ description: "True for a version in the trash, or a noncurrent S3 version" }),
  unfinished: z.literal(true).optional().meta({
    type: "boolean",
    description: "True for a part of an S3 multipart upload that was neither completed nor aborted",
  }),
  size: recordFields.size,
  replicas: recordFields.replicas,
  state: fileState,
  colocated,
  undecryptable,
  onDemand,
  remedy: remedy.optional(),
  placement: recordFields.placement,
});
export type UnsafeFileJson = z.infer<typeof unsafeFile>;

/** The response to `GET /v1/cluster/unsafe-files` and `GET /v1/cluster/nodes/{id}/drain`. */
export const unsafeFilePage = z
  .object({
    files: z.array(unsafeFile),
    next: z.string().nullable().meta({
      description:
        "Pass as `after` to get the next page; null on the last page. A short or empty page may still have a `next`",
    }),
    ...partialMark.shape,
  })
  .meta({ id: "UnsafeFilePage" });
export type UnsafeFilePage = z.infer<typeof unsafeFilePage>;

const nodeState = z.enum(["up", "down", "unknown"]);
const nodeCondition = z.enum(["up", "down", "unknown", "away", "draining", "leaving", "lost"]).meta({
  description:
    "A one-word summary. `draining`, `leaving`: an operator is draining or removing the node; `lost`: an operator has abandoned its replicas; `away`: it has been down so long that its replicas are re-created elsewhere; otherwise the same as `state`",
});
const membership = z.enum(["voter", "learner", "leaving"]);

const consensus = z.object({
  match: nonNegativeInt.meta({ description: "The last log index that the node has synced to disk" }),
  applied: nonNegativeInt.meta({ description: "The last log index that the node has applied" }),
  role: z.enum(["follower", "pre-candidate", "candidate", "leader"]),
  commitIndex: nonNegativeInt.meta({ description: "The last log index that the node knows to be committed" }),
  lostPromises: z.boolean().meta({
    description:
      "True if the node's log has lost entries that it had acknowledged. Until its peers have restored them, it cannot become leader, and votes only for nodes that have those entries",
  }),
  log: z
    .object({ entries: nonNegativeInt, bytes: nonNegativeInt })
    .meta({ description: "The size of the node's log on disk" }),
  syncs: z
    .object({ meanMs: z.number().min(0), longestMs: z.number().min(0) })
    .meta({ description: "The latency of the last 64 log writes, including their syncs" }),
  elections: z
    .object({ started: nonNegativeInt, won: nonNegativeInt })
    .meta({ description: "The elections that the node has started and won since its process started" }),
  snapshots: z.object({ serving: nonNegativeInt, installing: z.boolean() }).meta({
    description:
      "Catalog snapshot transfers. `serving`: the number of peers that are fetching one from this node, or did in the last minute; `installing`: whether this node is installing one",
  }),
  queues: z
    .object({ proposals: nonNegativeInt, reads: nonNegativeInt, unwritten: nonNegativeInt, unapplied: nonNegativeInt })
    .meta({
      description:
        "Queue lengths. `proposals`, `reads`: pending changes and reads from this node's API; `unwritten`: entries waiting for the next log write; `unapplied`: committed entries not yet applied to the catalog",
    }),
});

const followerProgress = z.object({
  match: nonNegativeInt.meta({ description: "The last log index that the follower is known to hold" }),
  lag: nonNegativeInt.meta({
    description: "The number of entries in the leader's log that the follower is not known to hold",
  }),
  state: z.enum(["probe", "replicate", "snapshot"]).meta({
    description:
      "The replication state. `probe`: the leader is finding the follower's log position; `replicate`: the follower is receiving entries; `snapshot`: the follower must fetch a snapshot",
  }),
  isActive: z
    .boolean()
    .meta({ description: "Whether the follower has responded to the leader within an election timeout" }),
});

const scrubProgress = z.object({
  roundStartedAt: time,
  done: z.number().min(0).max(1).meta({ description: "The completed fraction of the current scrub pass" }),
  uncheckedSince: time.meta({ description: "Every byte on the node was verified or written at or after this time" }),
});

const setAside = z.object({ blobs: nonNegativeInt, bytes: nonNegativeInt });

/** The response to `POST /v1/cluster/nodes/{id}/prune`. */
export const nodePruning = z.object({ id: nodeId, ...setAside.shape }).meta({ id: "NodePruning" });
export type NodePruning = z.infer<typeof nodePruning>;

const clusterNode = z.object({
  id: nodeId,
  role: z.enum(["voter", "storage"]).meta({
    description: "The configured role: a `voter` votes and stores replicas, a `storage` node only stores them",
  }),
  automaticRole: z.boolean().optional().meta({ description: "Whether the cluster chooses `role` by itself" }),
  membership: membership.meta({
    description:
      "The current membership. A `learner` follows the log and stores replicas but does not vote, either permanently or until it has nearly caught up",
  }),
  zone: z.string(),
  machine: z.string().meta({
    description: "The machine that runs the node. A client may see a number in place of its name",
  }),
  api: z.object({ host: z.string(), port: z.int() }),
  url: z.url().meta({
    description: "The URL at which clients reach the node, as last reported by the node",
    example: "https://n1.example.org:4001",
  }),
  certificateEnds: time
    .nullable()
    .optional()
    .meta({ description: "When the node's TLS certificate expires; null without TLS" }),
  version: z.string().nullable().meta({
    description: "The release that the node runs; null if it has never reported its status",
    example: "0.10.0",
  }),
  level: nonNegativeInt.nullable().meta({ description: "The highest cluster level that the node supports" }),
  state: nodeState,
  condition: nodeCondition,
  replicas: z.object({
    present: nonNegativeInt,
    missing: nonNegativeInt.meta({ description: "Replicas that the node has yet to create" }),
    doomed: nonNegativeInt.meta({ description: "Pending deletions: replicas that the node has yet to delete" }),
  }),
  raft: consensus.nullable().meta({
    description:
      "The node's Raft state, as last reported by the node. Null, like the numbers below, if it has never reported its status",
  }),
  progress: followerProgress.nullable().meta({
    description:
      "The node's replication progress, as last reported by the leader; null for the leader itself, or if no leader has reported it",
  }),
  files: nonNegativeInt.nullable(),
  bytes: nonNegativeInt.nullable(),
  setAside: setAside.optional().meta({
    description:
      "File data on the node that the restored backup does not know. It is kept until an operator prunes it. Omitted if there is none, and for clients",
  }),
  rulesResumeAt: time.optional().meta({
    description:
      "Set while the node's restore pauses expiry, eviction and replica count changes by folder rules. A prune ends that earlier",
  }),
  freeBytes: nonNegativeInt.nullable(),
  takesBytes: z.boolean().nullable().meta({
    description:
      "Whether the node accepts new replicas. False while its free space is below `minFreeBytes` or its catalog is being reinstalled",
  }),
  scrub: scrubProgress
    .nullable()
    .meta({ description: "The node's progress in verifying its replicas; null until it starts serving" }),
  lastSeen: time.nullable(),
});

export type ClusterNodeJson = z.infer<typeof clusterNode>;

/** The response to `GET /v1/cluster`. */
export const clusterStatus = z
  .object({
    cluster: z.string(),
    leader: nodeId.nullable(),
    term: nonNegativeInt,
    commitIndex: nonNegativeInt,
    level: nonNegativeInt.meta({
      description:
        "The cluster's feature level. It is raised once every node supports a higher level, which enables new fields and names",
    }),
    nodes: z.array(clusterNode),
    replicas: z.object({
      wanted: nonNegativeInt,
      present: nonNegativeInt.meta({
        description: "This count can exceed `wanted` while replicas are being moved between nodes",
      }),
      missing: nonNegativeInt.meta({ description: "Replicas that are assigned to a node but not yet created" }),
      damaged: nonNegativeInt.meta({
        description: "The subset of `missing` that was found corrupt, absent or unreadable on its node",
      }),
      away: nonNegativeInt.meta({ description: "Replicas that are stored on unreachable nodes or remotes" }),
      unplaced: nonNegativeInt.meta({
        description: "Replicas that cannot be assigned because there are too few nodes",
      }),
    }),
    formerVersions,
    unfinishedUploads: z
      .object({ count: nonNegativeInt, parts: nonNegativeInt, bytes: nonNegativeInt })
      .optional()
      .meta({
        description:
          "Unfinished S3 multipart uploads, and the number and size of their parts. Each upload and each part has replicas. Omitted until this node has counted the files; `files.total` then includes each upload and each part",
      }),
    settings: storeSettings,
    files: z.object({
      total: nonNegativeInt.meta({
        description:
          "The number of current files. Unlike the other counts, it excludes earlier versions and unfinished uploads",
      }),
      folderMarkers: nonNegativeInt.optional().meta({
        description: "How many of `total` are empty and have a folder's name. Omitted if none are known",
      }),
      short: nonNegativeInt.meta({
        description: "Files that are not safe: they have too few readable replicas, or on too few machines",
      }),
      colocated: nonNegativeInt.optional().meta({ description: "The subset of `short` that only lacks machines" }),
      atRisk: nonNegativeInt.meta({ description: "Files with a replica count above 1 and only one readable replica" }),
      unreadable: nonNegativeInt.meta({
        description: "Files with no readable replica, or that no running node can decrypt",
      }),
      lost: nonNegativeInt.meta({
        description:
          "The subset of `unreadable` that has no replica that any node can read, or whose encryption key was given up",
      }),
      isExact: z.boolean().meta({
        description:
          "False while these counts need this node's first count of the files, or the leader applies a changed remote rule to them",
      }),
    }),
    writes,
    failureCost,
    sizesRounded: z.boolean().meta({
      description:
        "True for a client: sizes are rounded down to whole megabytes and two significant digits, so 0 can mean a small size",
    }),
    backup: backupStatus.optional().meta({
      description:
        "For an operator, of all files; for a client, of its own. Omitted if the key may not list them all, or if they were not counted",
    }),
    mirrors: z.array(mirrorStatus).optional().meta({ description: "The copies of the backup. Omitted if it has none" }),
    remotes: z.array(remoteStatus).optional().meta({ description: "Omitted if the cluster has none" }),
    webhooks: z.array(webhookEntry).optional().meta({ description: "Only for operators, and if there are any" }),
    problems: z.array(healthProblem).meta({ description: "Everything that is wrong or worth knowing, worst first" }),
    trouble: z.string().nullable().meta({
      description: "A cluster problem that only an operator can fix, and what to do about it; null if there is none",
    }),
    s3: z.url().nullable().optional().meta({
      description: "The URL of this node's S3 endpoint; null if it has none",
      example: "http://n1:4201",
    }),
    consoleUrl: z.url().optional().meta({
      description: "The public URL of this API and the console, if the node has that setting",
      example: "https://files.example.org",
    }),
    shareUrl: z.url().optional().meta({
      description: "The URL for which share links are signed, if that is not `s3`",
      example: "http://n1:9001",
    }),
    proxyShareUrl: z.url().optional().meta({
      description:
        "Given instead of `shareUrl` to a caller behind a proxy. Sign a link for this host, and begin it with the URL at which you reach this API",
      example: "http://files.example.org",
    }),
  })
  .meta({ id: "ClusterStatus" });
export type ClusterStatusJson = z.infer<typeof clusterStatus>;

const requestRate = z.object({
  count: nonNegativeInt.meta({
    description: "The requests since the previous sample. Each file of an archive counts as one",
  }),
  perSecond: z.number().min(0),
  medianMs: z.number().min(0).nullable().meta({ description: "The median latency; null if no request completed" }),
  p99Ms: z.number().min(0).nullable().meta({ description: "The 99th percentile latency" }),
});

/** The query of `GET /v1/cluster/traffic`. */
export const trafficQuery = z.strictObject({
  after: time
    .optional()
    .meta({ description: "Only samples taken after this time. Pass the `at` of the last sample received" }),
});

/** The response to `GET /v1/cluster/traffic`. */
export const clusterTraffic = z
  .object({
    everyMs: nonNegativeInt.meta({ description: "The interval between samples" }),
    samples: z
      .array(
        z.object({
          at: time,
          deposits: requestRate.meta({
            description:
              "Latency is measured from request to response, excluding time spent waiting for the client's bytes",
          }),
          retrievals: requestRate.meta({
            description: "Latency is measured from the request to the first bytes of the response",
          }),
        }),
      )
      .meta({ description: "The samples, oldest first" }),
  })
  .meta({ id: "ClusterTraffic" });
export type ClusterTrafficJson = z.infer<typeof clusterTraffic>;

const newNodeId = z
  .string()
  .regex(/^[a-z0-9][a-z0-9-]{0,31}$/, "must be 1 to 32 characters from a-z, 0-9 and -, not starting with -")
  .meta({ description: "A node's name in the configuration", example: "n4" });
const address = z.strictObject({ host: z.string().min(1).max(255), port: z.int().min(1).max(65_535) });

/** The body of `POST /v1/cluster/nodes`. */
export const addNodeRequest = z
  .strictObject({
    id: newNodeId,
    peer: address.meta({
      description: "The address of the node's peer port, which every node in the cluster must be able to reach",
    }),
  })
  .meta({ id: "AddNodeRequest" });
export type AddNodeRequest = z.infer<typeof addNodeRequest>;

/** The body of `PATCH /v1/cluster/nodes/{id}`. Omitted settings stay unchanged. */
export const nodeEdit = z
  .strictObject({
    role: z.enum(["voter", "storage", "auto"]).optional().meta({ description: "With `auto`, the cluster chooses" }),
    zone: z
      .string()
      .max(64)
      .regex(/^\P{C}+$/u, "must be one or more printable characters")
      .optional(),
    machine: z
      .string()
      .max(255)
      .regex(/^[^\p{C},]+$/u, "must be one or more printable characters, without a comma")
      .optional(),
  })
  .refine((edit) => Object.keys(edit).length > 0, "needs a role, a zone or a machine")
  .meta({ id: "NodeEdit" });
export type NodeEdit = z.infer<typeof nodeEdit>;

/** The response to `POST /v1/cluster/nodes` and `DELETE /v1/cluster/nodes/{id}`, and the data of a `member` event. */
export const nodeMembership = z
  .object({ id: nodeId, membership: z.enum([...membership.options, "removed"]) })
  .meta({ id: "NodeMembership" });
export type NodeMembershipJson = z.infer<typeof nodeMembership>;

/** The response to the removal of a machine. */
export const machineRemoval = z
  .object({
    machine: z.string(),
    membership: z.enum(["leaving", "removed"]),
    nodes: z.array(nodeId).meta({ description: "The machine's nodes that have yet to leave" }),
  })
  .meta({ id: "MachineRemoval" });
export type MachineRemovalJson = z.infer<typeof machineRemoval>;

/** The data of a `node` event. */
export const nodeStateChange = z.object({ id: nodeId, state: nodeState }).meta({ id: "NodeStateChange" });
export type NodeStateJson = z.infer<typeof nodeStateChange>;

/** The data of a `repair` event: the cluster-wide counts of missing replicas and unsafe files. */
export const repairProgress = z
  .object({
    missing: nonNegativeInt,
    damaged: nonNegativeInt,
    away: nonNegativeInt,
    unplaced: nonNegativeInt,
    short: nonNegativeInt,
    atRisk: nonNegativeInt,
    unreadable: nonNegativeInt,
    lost: nonNegativeInt,
  })
  .meta({
    id: "RepairProgress",
    description: "The fields have the same meaning as in `replicas` and `files` of the cluster's status",
  });
export type RepairProgress = z.infer<typeof repairProgress>;

/** The data of an `emptying` event: the replicas remaining on a node that is draining, leaving or away. */
export const emptying = z
  .object({
    id: nodeId,
    condition: nodeCondition,
    present: nonNegativeInt,
    missing: nonNegativeInt,
    doomed: nonNegativeInt.meta({ description: "Pending deletions: replicas that the node has yet to delete" }),
  })
  .meta({ id: "Emptying" });
export type EmptyingJson = z.infer<typeof emptying>;

/** The data of a `file` event: the replication progress of one of the client's own files. */
export const fileProgress = z
  .object({
    name: z.string(),
    version: nonNegativeInt,
    replicas: z.int().min(1).meta({ description: "The requested number of replicas" }),
    present: nonNegativeInt,
    missing: nonNegativeInt,
    state: fileState,
  })
  .meta({ id: "FileProgress" });
export type FileProgress = z.infer<typeof fileProgress>;

/** The body of `POST /v1/cluster/leader`. */
export const moveLeadershipRequest = z.strictObject({ to: newNodeId }).meta({ id: "MoveLeadershipRequest" });
export type MoveLeadershipRequest = z.infer<typeof moveLeadershipRequest>;

/** The response to `POST /v1/cluster/leader`, and the data of a `leader` event. */
export const leadership = z.object({ leader: nodeId.nullable(), term: nonNegativeInt }).meta({ id: "Leadership" });
export type Leadership = z.infer<typeof leadership>;

/** The response to `POST /v1/cluster/level`. */
export const clusterLevel = z
  .object({ level: z.int().min(1).meta({ description: "The cluster's current feature level" }) })
  .meta({ id: "GroupLevel" });
export type GroupLevel = z.infer<typeof clusterLevel>;

/** The response to `GET /livez`. */
export const liveness = z
  .object({ live: z.literal(true).meta({ type: "boolean" }), node: nodeId })
  .meta({ id: "Liveness" });
export type Liveness = z.infer<typeof liveness>;

/** The response to `GET /readyz`. The status is 200 if the node is ready, and 503 otherwise. */
export const readiness = z
  .object({ ready: z.boolean(), reasons: z.array(z.string()).meta({ description: "Why the node is not ready" }) })
  .meta({ id: "Readiness" });
export type Readiness = z.infer<typeof readiness>;

/** The response to `GET /stopz`. The status is 200 if the server can stop without harm, and 412 otherwise. */
export const stoppability = z
  .object({
    stoppable: z.boolean(),
    reasons: z.array(z.string()).meta({ description: "What stopping would cost, and what the cluster waits for" }),
    waitingMayHelp: z.boolean().meta({
      description: "Whether a node is down, or a repair or change is under way. False while the whole cluster stops",
    }),
  })
  .meta({ id: "Stoppability" });
export type Stoppability = z.infer<typeof stoppability>;
