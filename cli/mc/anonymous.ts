/** `mc anonymous`, which edits a bucket's policy for one prefix and keeps the rest of it. */

import { s3Codecs } from "../../node/server/server.ts";
import { bucketOf, type Target } from "./aliases.ts";
import { type Call, ignoring, type McCommands, McError } from "./command.ts";
import { type Exposure, isOnlyPolicy, readExposures, requireOnlyPolicy } from "./exposure.ts";
import { callS3 } from "./requests.ts";

/** The patterns of the keys that everybody may read and write, and the prefixes that everybody may list. */
type Permissions = Readonly<Record<"reads" | "lists" | "writes", readonly string[]>>;

const fieldsOfAccess: ReadonlyMap<string, readonly (keyof Permissions)[]> = new Map([
  ["download", ["reads", "lists"]],
  ["upload", ["writes"]],
  ["public", ["reads", "lists", "writes"]],
  ["private", []],
  ["none", []],
]);

const query = { policy: "" };

export const anonymousCommands: McCommands = {
  "anonymous set": { usage: "download|upload|public|private|none ALIAS/BUCKET[/PREFIX]", run: setAccess },
  "anonymous get": {
    usage: "ALIAS/BUCKET[/PREFIX]",
    async run(call) {
      const [bucket] = call.operands;
      const target = bucketOf(call, bucket, { mayHaveKey: true });
      const text = await readPolicy(call, target);
      const permission = await accessOf(text, target, await readExposures(call, target));
      const document: unknown = text === undefined ? undefined : JSON.parse(text);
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
  const fields = fieldsOfAccess.get(wanted);
  if (fields === undefined)
    throw new McError(
      `anonymous set ${wanted} is not supported, and nothing has changed: use download, upload, public or private`,
    );
  const target = bucketOf(call, bucket, { mayHaveKey: true });
  const before = await readPolicy(call, target);
  const after = await editPolicy(before, target, fields);
  if (after !== before) {
    const request = after === undefined ? ({ method: "DELETE" } as const) : ({ method: "PUT", body: after } as const);
    await callS3(call, { ...target, key: "" }, { ...request, query });
  }
  const exposures = fields.includes("reads") ? [] : await readExposures(call, target);
  if (after !== undefined) {
    const { reads, lists, writes } = await withCodecs(target, (codecs) =>
      codecs.parseBucketPolicy(after, target.bucket),
    );
    const reading = closing.includes(wanted) ? [...reads, ...lists.map((prefix) => `${prefix}*`)] : [];
    const warning = checkClosed(bucket, target, [...reading, ...(fields.includes("writes") ? [] : writes)]);
    if (warning !== undefined && closing.includes(wanted)) call.warn(warning);
  }
  if (exposures === undefined) call.warn(`this key may not ask whether \`${bucket}\` is public in another way`);
  else if (closing.includes(wanted)) requireOnlyPolicy(bucket, target, exposures);
  const permission = await accessOf(after, target, exposures);
  call.print(`Access permission for \`${bucket}\` is set to \`${permission}\``, {
    operation: "set",
    bucket,
    permission,
  });
}

/** Gives the target exactly the permissions in `fields`. Returns the same text if it has them already. */
function editPolicy(
  text: string | undefined,
  target: Target,
  fields: readonly (keyof Permissions)[],
): Promise<string | undefined> {
  const { bucket, key } = target;
  return withCodecs(target, ({ splitPolicy, joinPolicy }) => {
    const { canned: before, rest } = splitPolicy(text, bucket, key);
    // In the form in which a stored policy is read, so that equal patterns are equal texts.
    const all = { reads: [`${key}*`], lists: [key], writes: [`${key}*`] };
    const own = splitPolicy(joinPolicy(bucket, { canned: all, rest: { Statement: [] } }), bucket, key).canned;
    const edit = (field: keyof Permissions) => {
      const [old, changed] = [new Set(before[field]), new Set(own[field])];
      return [...(fields.includes(field) ? old.union(changed) : old.difference(changed))];
    };
    const canned = { reads: edit("reads"), lists: edit("lists"), writes: edit("writes") };
    const after = joinPolicy(bucket, { canned, rest });
    return after === joinPolicy(bucket, { canned: before, rest }) ? text : after;
  });
}

/**
 * Fails if another rule applies to the whole target. For a part of it, it only returns a warning, because jobs close
 * a bucket and then open one folder, on every run.
 */
function checkClosed(operand: string, { bucket, key }: Target, all: readonly string[]): string | undefined {
  const folder = key.replace(/[^/]$/, "$&/");
  // Only the text before a rule's first wildcard is compared, which errs on the side of failing.
  const reachesAll = (rule: string) =>
    /[*?]/.test(rule) ? folder.startsWith(rule.replace(/[*?].*/s, "")) : rule === key;
  const rules = [...new Set(all)].filter((rule) => reachesAll(rule) || rule.startsWith(key));
  if (rules.length === 0) return undefined;
  const [alias] = operand.split("/");
  const names = rules.map((rule) => `\`${alias}/${bucket}/${rule}\``).join(", ");
  const problem = `\`${operand}\` is still public through ${names}: run mc anonymous set none on the text before a final *, or use deposito unpublish`;
  if (rules.some(reachesAll)) throw new McError(problem);
  return `a part of ${problem}`;
}

async function readPolicy(call: Call, target: Target): Promise<string | undefined> {
  const body = await callS3(call, { ...target, key: "" }, { query }).catch(ignoring("NoSuchBucketPolicy"));
  return body?.toString();
}

async function withCodecs<Result>(
  { bucket }: Target,
  use: (codecs: Awaited<ReturnType<typeof s3Codecs>>) => Result,
): Promise<Result> {
  const codecs = await s3Codecs();
  try {
    return use(codecs);
  } catch (error) {
    throw new McError(`deposito does not accept this policy for ${bucket}: ${(error as Error).message}`);
  }
}

/** Only the server can say that a target is private, or that strangers cannot read it in another way. */
function accessOf(
  text: string | undefined,
  target: Target,
  exposures: readonly Exposure[] | undefined,
): Promise<string> {
  const { bucket, key } = target;
  return withCodecs(target, ({ cannedNameOf }) => {
    if (text === undefined) return exposures?.length === 0 ? "private" : "custom";
    const name = cannedNameOf(text, bucket, key);
    return name === "upload" && !isOnlyPolicy(target, exposures ?? []) ? "custom" : name;
  });
}
