/** `mc anonymous`, which edits a bucket's policy for one prefix and keeps the rest of it. */

import { s3Codecs } from "../../node/server/server.ts";
import { bucketOf, type Target } from "./aliases.ts";
import { type Call, ignoring, type McCommands, McError } from "./command.ts";
import { readExposures, requireOnlyPolicy } from "./exposure.ts";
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
      const permission = accessOf(permissions, target, await readExposures(call, target));
      const fields = { operation: "get", bucket, permission, anonymous: document };
      call.print(`Access permission for \`${bucket}\` is \`${permission}\``, fields);
    },
  },
  policy: { usage: "[IGNORED]...", run: olderPolicy },
};

const closing = ["private", "none"];

/**
 * MinIO's client succeeds here and changes nothing. Jobs that still have the line run on private buckets, which must
 * not become public now. But a line that is to close a bucket must not seem to have done so.
 */
function olderPolicy({ operands }: Call): void {
  const [wanted = "", bucket = "ALIAS/BUCKET"] = operands.slice(operands[0] === "set" ? 1 : 0);
  if (closing.includes(wanted)) throw new McError(`mc policy has changed nothing: use mc anonymous set none ${bucket}`);
  process.stdout.write("mc: Please use 'mc anonymous'. 'mc policy' has changed nothing.\n");
}

async function setAccess(call: Call): Promise<void> {
  const [wanted = "", bucket = ""] = call.operands;
  if (!["download", ...closing].includes(wanted))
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
  const exposures = closing.includes(wanted) ? await readExposures(call, target) : [];
  if (closing.includes(wanted)) checkClosed(call, bucket, target, after);
  if (exposures === undefined) call.warn(`this key may not ask whether \`${bucket}\` is public in another way`);
  else requireOnlyPolicy(bucket, target, exposures);
  const permission = accessOf(after, target, exposures);
  call.print(`Access permission for \`${bucket}\` is set to \`${permission}\``, {
    operation: "set",
    bucket,
    permission,
  });
}

/**
 * Fails if another rule applies to the whole target. A rule for a part of it gets only a warning, because jobs close a
 * bucket and then open one folder, on every run.
 */
function checkClosed(call: Call, operand: string, { bucket, key }: Target, { reads, lists }: Permissions): void {
  const folder = key.replace(/[^/]$/, "$&/");
  // Only the text before a rule's first wildcard is compared, which errs on the side of failing.
  const reachesAll = (rule: string) =>
    /[*?]/.test(rule) ? folder.startsWith(rule.replace(/[*?].*/s, "")) : rule === key;
  const rules = [...new Set([...reads, ...lists.map((prefix) => `${prefix}*`)])].filter(
    (rule) => reachesAll(rule) || rule.startsWith(key),
  );
  if (rules.length === 0) return;
  const [alias] = operand.split("/");
  const names = rules.map((rule) => `\`${alias}/${bucket}/${rule}\``).join(", ");
  const problem = `\`${operand}\` is still public through ${names}: run mc anonymous set none on the text before a final *, or use deposito unpublish`;
  if (rules.some(reachesAll)) throw new McError(problem);
  call.warn(`a part of ${problem}`);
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

/** Only the server can say that a target is private. */
function accessOf(permissions: Permissions, { key }: Target, exposures: readonly unknown[] | undefined): string {
  if (countOf(permissions) === 0) return exposures?.length === 0 ? "private" : "custom";
  const isRead = permissions.reads.some((pattern) => pattern.endsWith("*") && key.startsWith(pattern.slice(0, -1)));
  return isRead && permissions.lists.some((prefix) => prefix === "" || prefix === key) ? "download" : "custom";
}

function countOf({ reads, lists }: Permissions): number {
  return reads.length + lists.length;
}
