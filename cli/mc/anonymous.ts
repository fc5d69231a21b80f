/** `mc anonymous`, which edits a bucket's policy for one prefix and keeps the rest of it. */

import { s3Codecs } from "../../node/server/server.ts";
import { bucketOf, type Target } from "./aliases.ts";
import { type Call, ignoring, type McCommands, McError } from "./command.ts";
import { callS3 } from "./requests.ts";

/** The patterns of the keys that everybody may read, and the prefixes that everybody may list. */
interface Permissions {
  readonly reads: readonly string[];
  readonly lists: readonly string[];
}

const query = { policy: "" };

export const anonymousCommands: McCommands = {
  "anonymous set": { usage: "download|private|none ALIAS/BUCKET[/PREFIX]", run: setAccess },
  "anonymous get": {
    usage: "ALIAS/BUCKET[/PREFIX]",
    async run(call) {
      const [bucket] = call.operands;
      const target = bucketOf(call, bucket, { mayHaveKey: true });
      const { document, ...permissions } = await readPolicy(call, target);
      const permission = accessOf(permissions, target);
      const fields = { operation: "get", bucket, permission, anonymous: document };
      call.print(`Access permission for \`${bucket}\` is \`${permission}\``, fields);
    },
  },
  // MinIO's client succeeds here and changes nothing. Jobs that still have the line run on private buckets,
  // which must not become public now.
  policy: {
    usage: "[IGNORED]...",
    run: () => void process.stdout.write("mc: Please use 'mc anonymous'. 'mc policy' has changed nothing.\n"),
  },
};

async function setAccess(call: Call): Promise<void> {
  const [wanted = "", bucket] = call.operands;
  if (!["download", "private", "none"].includes(wanted))
    throw new McError(
      `anonymous set ${wanted} is not supported, and nothing has changed: use download or private. Writing always needs a key`,
    );
  const target = bucketOf(call, bucket, { mayHaveKey: true });
  const { formatBucketPolicy } = await s3Codecs();
  const before = await readPolicy(call, target);
  // In the form in which a stored policy is read, so that equal patterns are equal texts.
  const ownPolicy = formatBucketPolicy(target.bucket, { reads: [`${target.key}*`], lists: [target.key] });
  const own = await parsePolicy(ownPolicy, target);
  const edit = (field: keyof Permissions) => {
    const [old, changed] = [new Set(before[field]), new Set(own[field])];
    return [...(wanted === "download" ? old.union(changed) : old.difference(changed))];
  };
  const after = { reads: edit("reads"), lists: edit("lists") };
  if (countOf(after) !== countOf(before)) {
    const put = { method: "PUT", query, body: formatBucketPolicy(target.bucket, after) } as const;
    await callS3(call, { ...target, key: "" }, countOf(after) === 0 ? { method: "DELETE", query } : put);
  }
  const permission = accessOf(after, target);
  call.print(`Access permission for \`${bucket}\` is set to \`${permission}\``, {
    operation: "set",
    bucket,
    permission,
  });
}

async function readPolicy(call: Call, target: Target): Promise<Permissions & { readonly document?: unknown }> {
  const body = await callS3(call, { ...target, key: "" }, { query }).catch(ignoring("NoSuchBucketPolicy"));
  if (body === undefined) return { reads: [], lists: [] };
  return { ...(await parsePolicy(body.toString(), target)), document: JSON.parse(body.toString()) };
}

async function parsePolicy(text: string, { bucket }: Target): Promise<Permissions> {
  const { parseBucketPolicy } = await s3Codecs();
  try {
    return parseBucketPolicy(text, bucket);
  } catch (error) {
    throw new McError(`deposito does not accept this policy for ${bucket}: ${(error as Error).message}`);
  }
}

function accessOf(permissions: Permissions, { key }: Target): string {
  if (countOf(permissions) === 0) return "private";
  const isRead = permissions.reads.some((pattern) => pattern.endsWith("*") && key.startsWith(pattern.slice(0, -1)));
  return isRead && permissions.lists.some((prefix) => prefix === "" || prefix === key) ? "download" : "custom";
}

function countOf({ reads, lists }: Permissions): number {
  return reads.length + lists.length;
}
