import { z } from "zod";
import type { RulesChange } from "../../../catalog/rules.ts";
import type { VersionsCursor, VersionsPage } from "../../../depot/history/s3-list.ts";
import { sendNothing, sendXml } from "../answer.ts";
import { S3Error } from "../errors.ts";
import { prefixOf, requireBucket, type S3Exchange, type S3Options, wholeDepot } from "../exchange.ts";
import { setOnce } from "../invocation.ts";
import { lockRules } from "../object-lock.ts";
import { readDocument } from "../read-document.ts";
import { mayChangeBucket } from "../rights.ts";
import { documentShape, text, unsupported } from "../xml-shape.ts";
import { changeMark, markedWith } from "./bucket-mark.ts";
import { changeSetting, settingIn } from "./kept-setting.ts";

/** What a bucket keeps that was to have versions switched off and never had them on: all stays as it is. */
const field = "setting-versioning";

const mfaDelete = unsupported("use an add-only key", ["", "Disabled"]);
const wholeBucket = "versioning applies to the whole bucket; a lifecycle rule can expire the versions under a prefix";
const versioningDocument = documentShape("VersioningConfiguration", {
  Status: text(),
  MfaDelete: mfaDelete,
  // The rest is MinIO's: some of its libraries use this spelling.
  MFADelete: mfaDelete,
  ExcludedPrefixes: unsupported(wholeBucket),
  ExcludeFolders: unsupported(wholeBucket, ["", "false"]),
  PurgeOnDelete: unsupported("delete versions by their ids", ["", "false"]),
});

/** GetBucketVersioning */
export async function getVersioning(options: S3Options, exchange: S3Exchange): Promise<void> {
  const mark = await markedWith(options, exchange);
  const setting = settingOf(options, exchange);
  const Status = setting === undefined ? settingIn(mark, field, z.literal("Suspended")) : statusOf[setting];
  sendXml(exchange, "VersioningConfiguration", { Status });
}

const statusOf = { enabled: "Enabled", suspended: "Suspended" } as const;

function settingOf({ depot }: S3Options, { grant, bucket }: Pick<S3Exchange, "grant" | "bucket">) {
  return bucket === wholeDepot ? undefined : depot.versions.s3.setting(grant, prefixOf(bucket));
}

/** PutBucketVersioning: a rule of the bucket's folder. */
export async function putVersioning(options: S3Options, exchange: S3Exchange): Promise<void> {
  const { Status: status } = await readDocument(options, exchange, versioningDocument, mayChangeBucket);
  if (status !== "Enabled" && status !== "Suspended")
    throw new S3Error("MalformedXML", "Status must be Enabled or Suspended");
  await requireBucket(options, exchange);
  if (status === "Suspended" && lockRules(options, exchange).hasLocks === true)
    throw new S3Error(
      "InvalidBucketState",
      "An Object Lock configuration is present on this bucket, so the versioning state cannot be changed.",
    );
  if (status === "Suspended" && settingOf(options, exchange) === undefined)
    await changeSetting(options, exchange, field, JSON.stringify(status));
  else await switchVersions(options, exchange, { s3Versions: status === "Enabled" ? "enabled" : "suspended" });
  sendNothing(exchange, 200);
}

/** Changes the rules of the bucket's folder, by which it has versions from now on. */
export async function switchVersions(
  options: S3Options,
  exchange: S3Exchange,
  change: Pick<RulesChange, "s3Versions" | "hasLocks" | "retention">,
): Promise<void> {
  const { bucket, grant } = exchange;
  // The bucket stays when all its objects are gone.
  await changeMark(options, exchange, {});
  await options.depot.rules.set(grant, prefixOf(bucket), change, setOnce(exchange, change));
}

/** Whether S3 shows any version or delete marker of the bucket: not what deposito itself keeps to be had back. */
export async function hasVersions({ depot }: S3Options, { grant, bucket }: S3Exchange): Promise<boolean> {
  const prefix = prefixOf(bucket);
  let after: VersionsCursor | undefined = { name: prefix };
  while (after !== undefined) {
    const page: VersionsPage = await depot.versions.s3.list({ grant, prefix, delimiter: undefined, after, limit: 1 });
    if (page.lines.length > 0) return true;
    after = page.next;
  }
  return false;
}
