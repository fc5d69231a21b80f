import { z } from "zod";

/**
 * The JSON between clients and nodes: one schema for each request and reply, and its type. Nodes validate requests with
 * them, and the OpenAPI document is made from them. The library uses only the types, because newer nodes may send more.
 */

const time = z.iso
  .datetime()
  .meta({ description: "RFC 3339, UTC, with milliseconds", example: "2026-03-01T12:00:00.000Z" });
const clientId = z.uuidv4().meta({ description: "Names a depositor" });
const nodeId = z.string().meta({ description: "A node's name in the configuration", example: "n1" });
const nonNegativeInt = z.int().min(0);

/**
 * `type/subtype` with optional parameters (RFC 9110 §8.3.1), printable ASCII, at most 255 characters. Neither begins with
 * `*`, which stands for a range.
 */
export const mediaType = z
  .string()
  .max(255)
  .regex(
    /^[!#$%&'+.^_`|~0-9A-Za-z-][!#$%&'*+.^_`|~0-9A-Za-z-]*\/[!#$%&'+.^_`|~0-9A-Za-z-][!#$%&'*+.^_`|~0-9A-Za-z-]*(?:[ \t]*;[\t\x20-\x7e]*)?$/,
    "must be a media type, like image/jpeg",
  )
  .meta({ description: "A media type", example: "image/jpeg" });

/** The body of every refusal (RFC 9457). */
export const problemDocument = z
  .object({
    type: z
      .string()
      .meta({ description: "The path of a page about this kind of problem", example: "/problems/file-not-found" }),
    title: z.string(),
    status: z.int(),
    detail: z.string().meta({ description: "What happened to this request" }),
    instance: z.string().meta({ description: "The request id, as in X-Request-Id" }),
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

/** The answer of `POST /v1/clients`. */
export const registeredClient = z
  .object({
    clientId,
    secret: z.string().meta({ description: "Shown this once" }),
    label: z.string().nullable(),
    createdAt: time,
  })
  .meta({ id: "RegisteredClient" });
export type RegisteredClient = z.infer<typeof registeredClient>;

const formerVersions = z.object({ count: nonNegativeInt, bytes: nonNegativeInt }).optional().meta({
  description: "What was replaced or removed, and can be had back; not among the files. Older nodes leave it out",
});

/** The answer of `GET /v1/clients/me`. */
export const clientAccount = z
  .object({
    clientId,
    label: z.string().nullable(),
    files: nonNegativeInt,
    bytes: nonNegativeInt,
    replicaBytes: nonNegativeInt.meta({ description: "Sum of size × wanted replicas" }),
    formerVersions,
    versionBytes: nonNegativeInt.optional().meta({
      description:
        "The part of formerVersions that is noncurrent S3 versions, which count towards the quota beside bytes. Left out if there are none, for a key for a folder, and by older nodes",
    }),
    quotaBytes: nonNegativeInt.nullable().meta({
      description: "The most that the files may have together, each counted once; null: as much as there is room for",
    }),
    createdAt: time,
  })
  .meta({ id: "ClientAccount" });
export type ClientAccount = z.infer<typeof clientAccount>;

/** The answer of `POST /v1/clients/me/secret`. */
export const rotatedSecret = z.object({ clientId, secret: z.string() }).meta({ id: "RotatedSecret" });
export type RotatedSecret = z.infer<typeof rotatedSecret>;

const placedReplica = z.object({
  node: nodeId,
  state: z.enum(["present", "missing", "damaged", "away"]).meta({
    description:
      "`present`: there and durable; `missing`: to be made; `damaged`: found damaged or gone there, to be made again; `away`: made, on a node that is out of reach",
  }),
  verifiedAt: time
    .optional()
    .meta({ description: "Its bytes were last checked as a whole after this; left out: not since they were made" }),
});

const unsafeStates = ["short", "at-risk", "unreachable", "lost"] as const;
const fileState = z.enum(["safe", ...unsafeStates]).meta({
  description:
    "How safe the file is. `safe`: as many replicas as are wanted can be read; `short`: fewer, but several; `at-risk`: one of several; `unreachable`: none, until a node is back that has one; `lost`: no node has one",
});
const remedy = z.enum(["wait", "add-node", "return-node", "deposit"]).meta({
  description:
    "What makes it safe, left out where it is: `wait`, replicas are being made; `add-node`, there are too few nodes that can take one: add one, make room, or keep fewer replicas; `return-node`, bring back a node that is out of reach; `deposit`, deposit the bytes again",
});

/** What a client may say of a file besides its count and type: the same in requests and in records. */
const optionalMetadata = {
  description: z
    .string()
    .max(1000, "must have 1000 characters at most")
    .regex(/^[^\p{Cc}\p{Cs}]*$/u, "must be one line of text")
    .meta({ description: "What the file is, for people; an empty one removes it", example: "the cat on the roof" }),
  sourceModifiedAt: z
    .string()
    .regex(/^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z)?$/, "must be a time in UTC, such as 2026-03-01T12:00:00.000Z")
    .refine((text) => text === "" || isTime(text), "is a time that there is not")
    .overwrite(inMilliseconds)
    .meta({
      description: "When the client's own file was last changed; an empty one removes it",
      example: "2026-03-01T12:00:00.000Z",
    }),
  sourceMode: z
    .string()
    .regex(/^([0-7]{4})?$/, "must be four octal digits, such as 0644")
    .meta({ description: "The permissions of the client's own file; an empty one removes them", example: "0644" }),
};

/** `Date.parse` alone takes 30 February for a day of March. */
export function isTime(text: string): boolean {
  return z.regexes.date.test(text.slice(0, 10)) && !Number.isNaN(Date.parse(text));
}

function inMilliseconds(text: string): string {
  const time = new Date(text);
  return Number.isNaN(time.getTime()) ? text : time.toISOString();
}

/** What a client may say of a file; `file-metadata.ts` has the header field of each. */
export const fileMetadata = {
  replicas: z
    .int("must be a whole number")
    .meta({ description: "How many replicas to keep: from 1 to the number of storing members" }),
  contentType: mediaType,
  ...optionalMetadata,
};

export const lockedUntil = time.nullable().meta({
  description:
    "Until then nobody can end these bytes: the file can be replaced or deleted, and stays as a former version; null: until the client ends their legal hold by S3; left out: they were never locked",
});

const recordMembers = {
  name: z.string().meta({ example: "photos/cat.jpg" }),
  size: nonNegativeInt.meta({ description: "Bytes" }),
  sha256: z.string().regex(/^[0-9a-f]{64}$/),
  contentType: z.string(),
  replicas: z.int().min(1).meta({ description: "How many are wanted" }),
  ...z.object(optionalMetadata).partial().shape,
  version: nonNegativeInt.meta({ description: "Grows with every change of the file, cluster-wide" }),
  etag: z.string().meta({ description: "The file's entity tag: the quoted sha256" }),
  createdAt: time,
  updatedAt: time.meta({ description: "When anything of the record last changed, the replica count too" }),
  modifiedAt: time.optional().meta({
    description: "When what readers get last changed: the bytes or the media type; left out where that is `updatedAt`",
  }),
  lockedUntil: lockedUntil.optional(),
  state: fileState,
  remedy: remedy.optional(),
  placement: z.array(placedReplica),
};

/** One file as the cluster knows it. */
export const fileRecord = z.object(recordMembers).meta({ id: "Record" });
export type FileRecordJson = z.infer<typeof fileRecord>;

/** What a deposit did. */
export const depositOutcome = z.enum(["created", "replaced", "replicas-changed", "unchanged"]);

/** The answer of `PUT /v1/files/{name}`. */
export const depositResponse = z.object({ ...recordMembers, outcome: depositOutcome }).meta({ id: "DepositAnswer" });
export type DepositAnswerJson = z.infer<typeof depositResponse>;

const partialMetadata = z.strictObject(fileMetadata).partial();
export type FileMetadataJson = z.infer<typeof partialMetadata>;

/** The body of `PATCH /v1/records/{name}`; what is left out stays. */
export const editRequest = partialMetadata
  .extend({
    name: z.string().optional().meta({ description: "The file's new name", example: "photos/2026/cat.jpg" }),
    overwrite: z
      .boolean()
      .optional()
      .meta({ description: "false: refused where a file of the new name is there; else that one is replaced" }),
  })
  .meta({ id: "EditRequest" });
export type EditRequest = z.infer<typeof editRequest>;

/** The body of `POST /v1/copies/{name}`; what is left out is as the source has it. */
export const copyRequest = partialMetadata
  .extend({
    from: z.string().meta({ description: "The name of the file to copy", example: "photos/cat.jpg" }),
    fromIfMatch: z.string().optional().meta({ description: "Only if that file still has this entity tag" }),
  })
  .meta({ id: "CopyRequest" });
export type CopyRequest = z.infer<typeof copyRequest>;

/** A query parameter that is true or false; false if left out. */
export const flag = (description: string) =>
  z
    .enum(["true", "false"])
    .default("false")
    .transform((text) => text === "true")
    .meta({ type: "boolean", default: false, description });

/** The query of `GET /v1/records/{name}`. */
export const recordQuery = z.strictObject({
  verify: flag("true: answer once each node that is there has read its replica again, to the end"),
});

/** The query of `PATCH /v1/records/{name}`. */
export const editQuery = z.strictObject({
  dryRun: flag("true: tell what would come of it, and change nothing"),
});

const plannedFreeSpace = z.object({
  node: nodeId,
  roomAfter: nonNegativeInt.nullable().meta({
    description:
      "Roughly how many bytes it has room for then, besides what it is to make already; null if it never told",
  }),
});

/** The answer of `PATCH /v1/records/{name}?dryRun=true`. */
export const editPlan = z
  .object({
    replicas: z.int().min(1).meta({ description: "How many would be wanted" }),
    bytesToCopy: nonNegativeInt,
    bytesToFree: nonNegativeInt,
    copyTo: z.array(plannedFreeSpace).meta({ description: "Nodes that would make a replica" }),
    freeOn: z
      .array(plannedFreeSpace)
      .meta({ description: "Nodes that would delete theirs, once enough others are present" }),
  })
  .meta({ id: "EditPlan" });
export type EditPlanJson = z.infer<typeof editPlan>;

const pageLimit = z
  .string()
  .regex(/^(?:[1-9]\d{0,2}|1000)$/, "must be a whole number from 1 to 1000")
  .transform(Number)
  .default(100)
  .meta({ type: "integer", minimum: 1, maximum: 1000, default: 100 });

const lastUsedAt = time
  .nullable()
  .meta({ description: "The beginning of the hour in which it was last used, known a minute later; null: never" });

/** A client as operators see it. */
export const clientEntry = clientAccount
  .extend({
    disabled: z.boolean().meta({ description: "It is refused like an unknown one; its files stay" }),
    lastUsedAt,
  })
  .meta({ id: "ClientEntry" });
export type ClientEntry = z.infer<typeof clientEntry>;

/** The query of `GET /v1/clients`. */
export const clientsQuery = z.strictObject({
  after: clientId.optional().meta({ description: "`next` of the page before" }),
  limit: pageLimit,
});

/** The answer of `GET /v1/clients`. */
export const clientPage = z
  .object({ clients: z.array(clientEntry), next: clientId.nullable() })
  .meta({ id: "ClientPage" });
export type ClientPage = z.infer<typeof clientPage>;

/** The answer of `DELETE /v1/clients/{id}`. */
export const clientRemoval = z
  .object({
    clientId,
    removed: z.boolean().meta({ description: "False: some of its files are left. Repeat the request" }),
    files: nonNegativeInt.meta({ description: "What is left of them" }),
    bytes: nonNegativeInt,
  })
  .meta({ id: "ClientRemoval" });
export type ClientRemoval = z.infer<typeof clientRemoval>;

/** The body of `PATCH /v1/clients/{id}`; what is left out stays as it is. */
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
      "Each may do what those before it may: read files, deposit files under new names, change and delete them",
  }),
  folder: z
    .string()
    .regex(/^$|\/$/, "must end with /")
    .default("")
    .meta({ description: "Only files whose names begin with it; empty: all", example: "photos/" }),
  endsAt: time.nullable().default(null).meta({ description: "When it stops opening anything; null: never" }),
};

/** The body of `POST /v1/keys`. */
export const newKey = z.strictObject(keySettings).meta({ id: "NewKey" });
export type NewKey = z.input<typeof newKey>;

const keyId = z.uuidv4().meta({ description: "Stands for the client's id, and is the access key of S3" });

/** A key of a client besides its first one. */
export const clientKey = z
  .object({
    keyId,
    label: z.string().nullable(),
    can: keySettings.can,
    folder: z.string(),
    endsAt: time.nullable(),
    createdAt: time,
    lastUsedAt,
  })
  .meta({ id: "ClientKey" });
export type ClientKey = z.infer<typeof clientKey>;

/** The answer of `GET /v1/keys`. */
export const clientKeys = z.object({ keys: z.array(clientKey) }).meta({ id: "ClientKeys" });
export type ClientKeys = z.infer<typeof clientKeys>;

/** The answer of `POST /v1/keys`. */
export const createdKey = clientKey
  .extend({ secret: z.string().meta({ description: "Shown this once" }) })
  .meta({ id: "MadeKey" });
export type MadeKey = z.infer<typeof createdKey>;

/** The query of `GET /v1/records` and `GET /v1/usage`. */
export const listQuery = z.strictObject({
  prefix: z.string().default("").meta({ description: "Only names that begin so" }),
  delimiter: z
    .string()
    .min(1)
    .optional()
    .meta({ description: "Names that have it after the prefix are grouped into `prefixes`", example: "/" }),
  after: z
    .string()
    .optional()
    .meta({ description: "Only names and prefixes after this one: `next` of the page before" }),
  limit: pageLimit,
});
export type ListQuery = z.infer<typeof listQuery>;

/** The answer of `GET /v1/records`, in name order by UTF-8 bytes. */
export const recordPage = z
  .object({
    records: z.array(fileRecord),
    prefixes: z.array(z.string()),
    next: z.string().nullable().meta({ description: "The `after` of the next page" }),
  })
  .meta({ id: "RecordPage" });
export type RecordPage = z.infer<typeof recordPage>;

const usageMembers = {
  files: nonNegativeInt,
  bytes: nonNegativeInt,
  replicaBytes: nonNegativeInt.meta({ description: "Sum of size × wanted replicas" }),
};

const folderUsage = z.object({
  prefix: z.string().meta({ example: "photos/" }),
  ...usageMembers,
  modifiedAt: time.meta({ description: "When the bytes or the media type of a file in it last changed" }),
});
export type FolderUsage = z.infer<typeof folderUsage>;

/** The answer of `GET /v1/usage`. */
export const usagePage = z
  .object({
    ...usageMembers,
    folders: z
      .array(folderUsage)
      .meta({ description: "The `prefixes` of a list. A large one may go on in the next page: add both" }),
    next: z.string().nullable().meta({ description: "The `after` of the next page, whose sums are to be added" }),
  })
  .meta({ id: "UsagePage" });
export type UsagePage = z.infer<typeof usagePage>;

/** The query of `GET /v1/cluster/nodes/{id}/drain`. */
export const heldFilesQuery = z.strictObject({
  after: z.string().optional().meta({ description: "`next` of the page before" }),
  limit: pageLimit,
});

/** The query of `GET /v1/cluster/unsafe-files`. */
export const unsafeFilesQuery = heldFilesQuery.extend({
  state: z.enum(unsafeStates).optional().meta({ description: "Only files in this state" }),
});

const unsafeFile = z.object({
  client: clientId,
  name: recordMembers.name.optional().meta({ description: "Left out for operators: names are the clients' own" }),
  blob: z.string().meta({ description: "What the logs of the nodes call its bytes" }),
  unfinished: z
    .literal(true)
    .optional()
    .meta({ type: "boolean", description: "Part of an upload by S3 that was neither completed nor aborted" }),
  size: recordMembers.size,
  replicas: recordMembers.replicas,
  state: fileState,
  remedy: remedy.optional(),
  placement: recordMembers.placement,
});
export type UnsafeFileJson = z.infer<typeof unsafeFile>;

/** The answer of `GET /v1/cluster/unsafe-files` and `GET /v1/cluster/nodes/{id}/drain`. */
export const unsafeFilePage = z
  .object({
    files: z.array(unsafeFile),
    next: z.string().nullable().meta({
      description: "The `after` of the next page, which there may be though this one has few files, or none",
    }),
  })
  .meta({ id: "UnsafeFilePage" });
export type UnsafeFilePage = z.infer<typeof unsafeFilePage>;

const nodeState = z.enum(["up", "down", "unknown"]);
const nodeCondition = z.enum(["up", "down", "unknown", "away", "draining", "leaving", "lost"]).meta({
  description:
    "In one word: `draining` and `leaving` by an operator's wish; `lost`, given up; `away`, silent so long that its replicas are made elsewhere; else as `state`",
});
const membership = z.enum(["voter", "learner", "leaving"]);

const consensus = z.object({
  match: nonNegativeInt.meta({ description: "The last log index synced there" }),
  applied: nonNegativeInt.meta({ description: "The last log index applied there" }),
  role: z.enum(["follower", "pre-candidate", "candidate", "leader"]),
  commitIndex: nonNegativeInt.meta({ description: "The last committed log index known there" }),
  lostPromises: z.boolean().meta({
    description:
      "Its log lost entries: until peers have refilled it, it cannot lead, and votes only for nodes that have them",
  }),
  log: z.object({ entries: nonNegativeInt, bytes: nonNegativeInt }).meta({ description: "What its log on disk holds" }),
  syncs: z
    .object({ meanMs: z.number().min(0), longestMs: z.number().min(0) })
    .meta({ description: "How long the last 64 writes of its log took, their syncs included" }),
  elections: z
    .object({ started: nonNegativeInt, won: nonNegativeInt })
    .meta({ description: "In which it stood and which it won, since its process started" }),
  snapshots: z.object({ serving: nonNegativeInt, installing: z.boolean() }).meta({
    description: "Transfers of a catalog under way: to so many peers, or within the last minute; and to itself",
  }),
  queues: z
    .object({ proposals: nonNegativeInt, reads: nonNegativeInt, unwritten: nonNegativeInt, unapplied: nonNegativeInt })
    .meta({
      description:
        "What waits there: changes and reads of its door, entries for the log's next write, committed ones for the catalog",
    }),
});

const followerProgress = z.object({
  match: nonNegativeInt.meta({ description: "The last log index it is known to hold" }),
  lag: nonNegativeInt.meta({ description: "Entries of the leader's log that it is not known to hold" }),
  state: z.enum(["probe", "replicate", "snapshot"]).meta({
    description: "It is asked where it stands, gets entries, or must pull a snapshot",
  }),
  isActive: z.boolean().meta({ description: "The leader heard of it within an election timeout" }),
});

const scrubProgress = z.object({
  roundStartedAt: time,
  done: z.number().min(0).max(1).meta({ description: "How much of the round is done" }),
  uncheckedSince: time.meta({ description: "Every byte there was read again, or came there, at this time or later" }),
});

const clusterNode = z.object({
  id: nodeId,
  role: z.enum(["voter", "storage"]).meta({ description: "What it shall be" }),
  membership: membership.meta({
    description: "What it is: a learner follows and stores, and counts in no majority, for ever or until it is close",
  }),
  zone: z.string(),
  api: z.object({ host: z.string(), port: z.int() }),
  url: z.url().optional().meta({
    description: "Where clients reach it, by its own last word; older nodes do not say",
    example: "https://n1.example.org:4001",
  }),
  certificateEnds: time
    .nullable()
    .optional()
    .meta({ description: "When the certificate ends with which it speaks TLS; null without TLS" }),
  version: z
    .string()
    .nullable()
    .meta({ description: "The release that it runs; null if never heard of", example: "0.2.0" }),
  level: nonNegativeInt.nullable().meta({ description: "The highest level of a group that it can follow" }),
  state: nodeState,
  condition: nodeCondition,
  replicas: z.object({
    present: nonNegativeInt,
    missing: nonNegativeInt.meta({ description: "It is to make them" }),
    doomed: nonNegativeInt.meta({ description: "It is to delete them" }),
  }),
  raft: consensus
    .nullable()
    .meta({ description: "Its part in consensus, as it told last; null, like the numbers below, if never heard of" }),
  progress: followerProgress.nullable().meta({
    description: "How far it follows, as the leader told last; null for the leader itself, and where none has told",
  }),
  files: nonNegativeInt.nullable(),
  bytes: nonNegativeInt.nullable(),
  freeBytes: nonNegativeInt.nullable(),
  takesBytes: z.boolean().nullable().meta({
    description: "False below `minFreeBytes`, or while its catalog is installed anew: it gets no new replicas",
  }),
  scrub: scrubProgress
    .nullable()
    .meta({ description: "How far it is with verifying its replicas; null before it serves" }),
  lastSeen: time.nullable(),
});

export type ClusterNodeJson = z.infer<typeof clusterNode>;

/** The answer of `GET /v1/cluster`. */
export const clusterStatus = z
  .object({
    cluster: z.string(),
    leader: nodeId.nullable(),
    term: nonNegativeInt,
    commitIndex: nonNegativeInt,
    level: nonNegativeInt.meta({
      description:
        "By which rules the group decides; raised once every node can follow, so that new fields and names are taken",
    }),
    nodes: z.array(clusterNode),
    replicas: z.object({
      wanted: nonNegativeInt,
      present: nonNegativeInt.meta({ description: "More than wanted while replicas change places" }),
      missing: nonNegativeInt.meta({ description: "A node is to make them" }),
      damaged: nonNegativeInt.meta({ description: "Of the missing ones, those found damaged or gone on their node" }),
      away: nonNegativeInt.meta({ description: "Made, on nodes that are out of reach" }),
      unplaced: nonNegativeInt.meta({ description: "There are too few nodes to make them on" }),
    }),
    formerVersions,
    files: z.object({
      total: nonNegativeInt.meta({ description: "Without former versions, which all other counts include" }),
      short: nonNegativeInt.meta({ description: "Fewer replicas than they want can be read" }),
      atRisk: nonNegativeInt.meta({ description: "They want several replicas, and one can be read" }),
      unreadable: nonNegativeInt.meta({ description: "No replica can be read" }),
      lost: nonNegativeInt.meta({
        description: "Of the unreadable ones, those of which no node has a replica any more",
      }),
      isExact: z.boolean().meta({
        description: "False while the files of a node that went away or came back are still being counted",
      }),
    }),
    trouble: z
      .string()
      .nullable()
      .meta({ description: "What is wrong with the group that only an operator can mend, and what to do" }),
    s3: z.url().nullable().optional().meta({
      description: "Where this node answers programs that speak S3; null: nowhere",
      example: "http://n1:4201",
    }),
  })
  .meta({ id: "ClusterStatus" });
export type ClusterStatusJson = z.infer<typeof clusterStatus>;

const requestRate = z.object({
  perSecond: z.number().min(0),
  medianMs: z.number().min(0).nullable().meta({ description: "Null where no request was answered" }),
  p99Ms: z.number().min(0).nullable().meta({ description: "99 of 100 were answered within it" }),
});

/** The query of `GET /v1/cluster/traffic`. */
export const trafficQuery = z.strictObject({
  after: time.optional().meta({ description: "Only samples made later: `at` of the last one known" }),
});

/** The answer of `GET /v1/cluster/traffic`. */
export const clusterTraffic = z
  .object({
    everyMs: nonNegativeInt.meta({ description: "How long after one sample the next is made" }),
    samples: z
      .array(
        z.object({
          at: time,
          deposits: requestRate.meta({
            description: "From the request to its answer, without the time in which bytes were awaited from the client",
          }),
          retrievals: requestRate.meta({ description: "From the request to the first bytes of the answer" }),
        }),
      )
      .meta({ description: "The oldest first" }),
  })
  .meta({ id: "ClusterTraffic" });
export type ClusterTrafficJson = z.infer<typeof clusterTraffic>;

const newNodeId = z
  .string()
  .regex(/^[a-z0-9][a-z0-9-]{0,31}$/, "must be 1 to 32 of a-z, 0-9 and -, not starting with -")
  .meta({ description: "A node's name in the configuration", example: "n4" });
const address = z.strictObject({ host: z.string().min(1).max(255), port: z.int().min(1).max(65_535) });

/** The body of `POST /v1/cluster/nodes`. */
export const addNodeRequest = z
  .strictObject({
    id: newNodeId,
    peer: address.meta({ description: "Where its peer port answers, for every node of the group" }),
  })
  .meta({ id: "AddNodeRequest" });
export type AddNodeRequest = z.infer<typeof addNodeRequest>;

/** The answer of `POST /v1/cluster/nodes` and `DELETE /v1/cluster/nodes/{id}`, and the data of a `member` event. */
export const nodeMembership = z
  .object({ id: nodeId, membership: z.enum([...membership.options, "removed"]) })
  .meta({ id: "NodeMembership" });
export type NodeMembershipJson = z.infer<typeof nodeMembership>;

/** The data of a `node` event. */
export const nodeStateChange = z.object({ id: nodeId, state: nodeState }).meta({ id: "NodeStateChange" });
export type NodeStateJson = z.infer<typeof nodeStateChange>;

/** The data of a `repair` event: what is lacking over all files. */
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
  .meta({ id: "RepairProgress", description: "As `replicas` and `files` of the cluster's status" });
export type RepairProgress = z.infer<typeof repairProgress>;

/** The data of an `emptying` event: what a node that is drained, leaves or is away still has. */
export const emptying = z
  .object({
    id: nodeId,
    condition: nodeCondition,
    present: nonNegativeInt,
    missing: nonNegativeInt,
    doomed: nonNegativeInt,
  })
  .meta({ id: "Emptying" });
export type EmptyingJson = z.infer<typeof emptying>;

/** The data of a `file` event: how far one of the client's own files is. */
export const fileProgress = z
  .object({
    name: z.string(),
    version: nonNegativeInt,
    replicas: z.int().min(1).meta({ description: "How many are wanted" }),
    present: nonNegativeInt,
    missing: nonNegativeInt,
    state: fileState,
  })
  .meta({ id: "FileProgress" });
export type FileProgress = z.infer<typeof fileProgress>;

/** The body of `POST /v1/cluster/leader`. */
export const moveLeadershipRequest = z.strictObject({ to: newNodeId }).meta({ id: "MoveLeadershipRequest" });
export type MoveLeadershipRequest = z.infer<typeof moveLeadershipRequest>;

/** The answer of `POST /v1/cluster/leader`, and the data of a `leader` event. */
export const leadership = z.object({ leader: nodeId.nullable(), term: nonNegativeInt }).meta({ id: "Leadership" });
export type Leadership = z.infer<typeof leadership>;

/** The answer of `POST /v1/cluster/level`. */
export const clusterLevel = z
  .object({ level: z.int().min(1).meta({ description: "By whose rules the group decides now" }) })
  .meta({ id: "GroupLevel" });
export type GroupLevel = z.infer<typeof clusterLevel>;

/** The answer of `/livez`. */
export const liveness = z
  .object({ live: z.literal(true).meta({ type: "boolean" }), node: nodeId })
  .meta({ id: "Liveness" });
export type Liveness = z.infer<typeof liveness>;

/** The answer of `/readyz`, with 200 when ready, else 503. */
export const readiness = z
  .object({ ready: z.boolean(), reasons: z.array(z.string()).meta({ description: "Why it is not ready" }) })
  .meta({ id: "Readiness" });
export type Readiness = z.infer<typeof readiness>;
