/** `deposito ls`: lists stored files with their modification time, size and replica count. */

import type { Command } from "commander";
import { sizeText } from "../../../client/display/sizes.ts";
import type { Bucket } from "../../../client/index.ts";
import type { PartialMark } from "../../../client/wire.ts";
import { clusterCommand } from "../../cluster-command.ts";
import { toPrefix } from "../../options/common-options.ts";
import type { CommonOptions, Session } from "../../session.ts";
import { countWidthOf, fileLine, sizeWidth, timeWidth } from "../../stored-files/file-line.ts";
import { emptyPrefixError } from "../../stored-files/list-prefix.ts";
import { bucketsByFolder, isBucket, isMissingFromS3, suggestRenames } from "../../stored-files/top-level.ts";

interface LsOptions extends CommonOptions {
  readonly recursive?: boolean;
  readonly names?: boolean;
}

export function addLs(program: Command): void {
  clusterCommand(
    program
      .command("ls [prefix]")
      .summary("list files")
      .description(
        "Lists the files whose names start with the prefix: modification time, size, replicas (2/3: one is missing; lost: none is left; 3*: the count is explicit, so no rule changes it) and name.\n" +
          "Each subfolder is shown as a single entry, such as photos/. The top level " +
          "shows each bucket's file count and size, and marks the folders that S3 does not list.",
      )
      .option("-r, --recursive", "also list the files in subfolders")
      .option("--names", "print only the names, one per line"),
    { "--recursive": "always", "--names": "always" },
  ).run((session, prefix: string | undefined, options: LsOptions) => ls(session, toPrefix(prefix ?? "/"), options));
}

async function ls(session: Session, prefix: string, { recursive, names }: LsOptions): Promise<void> {
  const { output, signal } = session;
  const indent = timeWidth + sizeWidth + countWidthOf(output.texts) + 6;
  const delimiter = recursive === true ? undefined : "/";
  const isForPerson = names !== true && !output.isJson;
  const isOverview = isForPerson && prefix === "" && recursive !== true;
  const buckets = isOverview ? await bucketsByFolder(session) : undefined;
  const topFolders: string[] = [];
  const folderLine = (folder: string) => `${" ".repeat(indent)}${output.styled("blue", folder)}`;
  let isEmpty = true;
  // A bare `ls` asks which folders the key has, and that answer is complete.
  const onPartial =
    prefix === "" && recursive !== true ? undefined : (mark: PartialMark) => session.reportPartial(prefix, mark);
  for await (const entry of session.client().list({ prefix, delimiter, signal, onPartial })) {
    if (output.isStdoutClosed) return;
    isEmpty = false;
    const name = "prefix" in entry ? entry.prefix : entry.name;
    const isMarker = "name" in entry && entry.size === 0 && name.endsWith("/");
    // A folder is not its own content. Programs still get the marker, because it is a file that they can remove.
    if (isMarker && name === prefix && names !== true && !output.isJson) continue;
    if (isOverview && "prefix" in entry) {
      topFolders.push(name);
      const sign = isMissingFromS3(name) ? `  ${output.styled("yellow", output.texts.buckets.notInS3)}` : "";
      const usage = buckets?.get(name)?.usage;
      const totals = usage ? totalsText(session, usage) : "";
      output.result(entry, `${totals.padEnd(indent)}${output.styled("blue", name)}${sign}`);
      continue;
    }
    if (names === true || "prefix" in entry || isMarker) {
      output.result(entry, names === true ? name : folderLine(name));
      continue;
    }
    output.result(entry, fileLine(session, entry));
  }
  suggestRenames(session, topFolders);
  if (isEmpty && prefix !== "" && !(isForPerson && (await isBucket(session, prefix))))
    throw emptyPrefixError(session, prefix);
}

/** The count stands where a file has its time. */
function totalsText(
  { output: { texts } }: Session,
  { files, folderMarkers, bytes }: NonNullable<Bucket["usage"]>,
): string {
  const count = texts.buckets.fileCount(files - folderMarkers);
  return `${count.padStart(timeWidth)}  ${sizeText(bytes, texts.locale).padStart(sizeWidth)}  `;
}
