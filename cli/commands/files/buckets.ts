/** `deposito mb`, `rb` and `bucket`: create, delete and configure buckets, the top-level folders that S3 lists. */

import { type Command, Option } from "commander";
import { defaultTrashDays } from "../../../client/base/bucket-names.ts";
import { ageText } from "../../../client/display/format.ts";
import { shellQuote } from "../../../client/display/shell-quote.ts";
import { sizeText } from "../../../client/display/sizes.ts";
import { type BucketDetails, isBucketName, suggestBucketName } from "../../../client/index.ts";
import { bucketList, readAll } from "../../../client/operations/lists.ts";
import { clusterCommand } from "../../cluster-command.ts";
import { CommandError } from "../../errors/command-error.ts";
import { integerParser, parseByteSize } from "../../options/common-options.ts";
import { DeletingPeriod } from "../../options/deleting-period.ts";
import { durationParser } from "../../options/duration.ts";
import { type SearchOptions, searchOption } from "../../options/search-option.ts";
import type { CommonOptions, Session } from "../../session.ts";

interface MbOptions extends CommonOptions {
  readonly trash?: boolean;
  readonly trashDays?: number;
}

interface SetOptions extends CommonOptions {
  readonly keys?: "minio" | "s3";
  /** In seconds; 0 means never. */
  readonly idleUploads?: number;
  readonly quota?: number | "none";
}

const maxDays = 36_500;

export function addMb(program: Command): void {
  clusterCommand(
    program
      .command("mb <bucket>")
      .summary("make a bucket")
      .description(
        "Makes a bucket, which S3 lists even while it is empty. As in S3, it has no trash of its own " +
          "unless you ask for one. If the bucket exists, this only lengthens its trash period; deposito rule set shortens it.",
      )
      .option("--trash", `keep deleted and replaced files for ${defaultTrashDays} days`)
      .addOption(
        new Option("--trash-days <days>", "like --trash, for this many days").argParser(integerParser(1, maxDays)),
      ),
    { "--trash": "always", "--trash-days": "always" },
  ).run((session, bucket: string, options: MbOptions) => mb(session, nameOf(bucket), options));
}

export function addRb(program: Command): void {
  clusterCommand(
    program
      .command("rb <bucket>")
      .summary("remove an empty bucket")
      .description(
        "Removes an empty bucket with its rules and settings. Its deleted files stay until their trash period ends.",
      ),
  ).run((session, bucket: string) => rb(session, nameOf(bucket)));
}

export function addBucket(program: Command): void {
  const bucket = program
    .command("bucket")
    .summary("list the buckets, and show or change their settings")
    .description(
      "Lists the buckets. Shows and changes how a bucket treats keys, when it aborts idle uploads, and its quota.",
    );
  clusterCommand(
    bucket
      .command("ls")
      .summary("list the buckets")
      .description("Lists the names of the buckets. deposito ls also shows their sizes.")
      .addOption(searchOption("buckets whose name")),
    { "--search": "always" },
  ).run(async (session, { search }: SearchOptions) => {
    const { output, signal } = session;
    for (const each of await readAll(bucketList(session.client()), { search, signal })) output.result(each, each.name);
  });
  clusterCommand(
    bucket.command("show <bucket>").summary("show a bucket's settings").description("Shows a bucket's settings."),
  ).run(async (session, name: string) =>
    printBucket(session, await session.client().bucket(nameOf(name), { signal: session.signal })),
  );
  clusterCommand(
    bucket
      .command("set <bucket>")
      .summary("change a bucket's settings")
      .description(
        "Changes the settings that are given. That needs the right to configure the bucket, and only an administrator can change the quota.\n" +
          "A shorter --idle-uploads also aborts the uploads that are idle already, and deletes their parts.",
      )
      .addOption(
        new Option("--keys <style>", "minio drops the leading slashes of S3 keys, and s3 keeps them").choices([
          "minio",
          "s3",
        ]),
      )
      .addOption(
        new DeletingPeriod(
          "--idle-uploads <time>",
          "abort an S3 multipart upload that gets no part for this long, such as 7d; 0 means never",
          (text) => (text === "0" ? 0 : durationParser(maxDays)(text)),
        ),
      )
      .option("--quota <size>", "the most that the bucket may hold, such as 50GiB, or none", (text) =>
        text === "none" ? text : parseByteSize(text),
      ),
    { "--keys": "always", "--idle-uploads": "always", "--quota": "always" },
  ).run((session, name: string, options: SetOptions) => set(session, nameOf(name), options));
}

async function set(session: Session, name: string, { keys, idleUploads, quota }: SetOptions): Promise<void> {
  const { output, signal } = session;
  const edit = {
    ...(keys !== undefined && { minioKeys: keys === "minio" }),
    ...(idleUploads !== undefined && { idleUploadsDays: idleUploads / 86_400 }),
    ...(quota !== undefined && { quotaBytes: quota === "none" ? null : quota }),
  };
  if (Object.keys(edit).length === 0)
    throw new CommandError("usage", "no setting to change was given", "add --keys, --idle-uploads or --quota");
  printBucket(session, await session.client().editBucket(name, { ...edit, signal }));
  if (idleUploads !== undefined && idleUploads > 0)
    output.note(output.texts.buckets.idleUploadsEnd(ageText(idleUploads)));
}

function printBucket({ output }: Session, bucket: BucketDetails): void {
  const { buckets: texts, locale } = output.texts;
  const { minioKeys, idleUploadsDays, quotaBytes, trashDays, usage } = bucket;
  const used = usage && texts.usedOfQuota(sizeText(usage.bytes + usage.s3Versions.bytes, locale));
  const { labels } = texts;
  const size = (bytes: number) => sizeText(bytes, locale);
  const uploads = usage?.uploadBytes ? size(usage.uploadBytes) : undefined;
  const sizes = usage && texts.sizes(size(usage.bytes), size(usage.s3Versions.bytes + usage.trash.bytes), uploads);
  const rows = [
    [labels.trash, trashDays > 0 ? texts.withTrash(ageText(trashDays * 86_400)) : texts.noTrash],
    [labels.keys, minioKeys ? texts.minioKeys : texts.s3Keys],
    [
      labels.idleUploads,
      idleUploadsDays > 0 ? texts.abortedAfter(ageText(idleUploadsDays * 86_400)) : texts.neverAborted,
    ],
    [labels.quota, quotaBytes === null ? texts.noQuota : `${sizeText(quotaBytes, locale)}${used ?? ""}`],
    ...(sizes === undefined ? [] : [[labels.size, sizes] as const]),
  ] as const;
  const width = Math.max(...rows.map(([label]) => label.length));
  const lines = rows.map(([label, value]) => `  ${output.styled("dim", label.padEnd(width))}  ${value}`);
  output.result(bucket, [output.styled("bold", `${bucket.name}/`), ...lines]);
}

/** Also accepts `photos/`, and `s3://photos` as `aws s3 mb` does. */
function nameOf(text: string): string {
  return text.replace(/^s3:\/\//, "").replace(/\/$/, "");
}

async function mb(session: Session, name: string, options: MbOptions): Promise<void> {
  const { output, signal } = session;
  const { buckets } = output.texts;
  if (!isBucketName(name))
    throw new CommandError("usage", buckets.invalidName(name), `deposito mb ${suggestBucketName(name)}`);
  const { trash = false, trashDays = trash ? defaultTrashDays : undefined } = options;
  const bucket = await session.client().createBucket(name, { trashDays, signal });
  const hasTrash = bucket.trashDays > 0;
  output.result(
    bucket,
    `${name}/  ${hasTrash ? buckets.withTrash(ageText(bucket.trashDays * 86_400)) : buckets.noTrash}`,
  );
  if (!hasTrash) output.note(buckets.noTrashHint(name));
}

async function rb(session: Session, name: string): Promise<void> {
  const { output, signal } = session;
  const { buckets, outcomes, noFilesUnderHint } = output.texts;
  session.useHints({
    "bucket-not-empty": buckets.notEmptyHint(shellQuote(`${name}/`)),
    "bucket-not-found": noFilesUnderHint,
  });
  await session.client().deleteBucket(name, { signal });
  output.result({ name, removed: true }, `${outcomes.removed}  ${name}/`);
}
