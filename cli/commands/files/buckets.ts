/** `deposito mb` and `deposito rb`: create and delete buckets, the top-level folders that S3 lists. */

import { type Command, Option } from "commander";
import { ageText } from "../../../client/display/format.ts";
import { shellQuote } from "../../../client/display/shell-quote.ts";
import { isBucketName, suggestBucketName } from "../../../client/index.ts";
import { CommandError } from "../../errors/command-error.ts";
import { integerParser, withCommonOptions } from "../../options/common-options.ts";
import { type CommonOptions, inSession, type Session } from "../../session.ts";

interface MbOptions extends CommonOptions {
  readonly trash?: boolean;
  readonly trashDays?: number;
}

const defaultTrashDays = 30;
const maxTrashDays = 36_500;

export function addMb(program: Command): void {
  withCommonOptions(
    program
      .command("mb <bucket>")
      .summary("make a bucket")
      .description(
        "Makes a bucket: a top-level folder that S3 lists, even while it is empty. As in S3, it has no trash of its own " +
          "unless you ask for one. If the bucket exists, this only lengthens its trash; deposito rule set shortens it.",
      )
      .option("--trash", `keep deleted and replaced files for ${defaultTrashDays} days`)
      .addOption(
        new Option("--trash-days <days>", "like --trash, for this many days").argParser(integerParser(1, maxTrashDays)),
      ),
    { "--trash": "always", "--trash-days": "always" },
  ).action((bucket: string, options: MbOptions) =>
    inSession(options, (session) => mb(session, nameOf(bucket), options)),
  );
}

export function addRb(program: Command): void {
  withCommonOptions(
    program
      .command("rb <bucket>")
      .summary("remove an empty bucket")
      .description("Removes an empty bucket with its rules and settings. Files in its trash keep their period."),
  ).action((bucket: string, options: CommonOptions) => inSession(options, (session) => rb(session, nameOf(bucket))));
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
