/** `deposito share`: prints a presigned S3 URL for one file, or a link to a folder. It also lists and ends links. */

import { type Command, InvalidArgumentError, Option } from "commander";
import { defaultLinkSeconds, maxLinkSeconds } from "../../../client/base/folder-links.ts";
import { durationText } from "../../../client/display/format.ts";
import { shellQuote } from "../../../client/display/shell-quote.ts";
import { exitCodes } from "../../../node/process/exit-codes.ts";
import { CommandError } from "../../errors/command-error.ts";
import { parseByteSize, toFolderPrefix, withCommonOptions } from "../../options/common-options.ts";
import { durationParser } from "../../options/duration.ts";
import { isFolderName, type OptionScope } from "../../options/option-rules.ts";
import { type CommonOptions, inSession, type Session } from "../../session.ts";
import { unlessNotFound, withResolvedName } from "../../stored-files/resolve-name.ts";
import { endLink, type FolderLinkOptions, listLinks, shareFolder } from "./share-folder.ts";

interface ShareOptions extends CommonOptions, FolderLinkOptions {
  readonly list?: true;
  readonly end?: string;
  readonly endAll?: true;
}

const daySeconds = 86_400;
const maxFileDays = 7;
const withoutName: OptionScope = {
  description: "all links at once: leave out the name",
  includes: (names) => names.length === 0,
};
const folderScope: OptionScope = {
  description: "a folder, whose name ends with /",
  includes: (names) => names.some(isFolderName),
};

export function addShare(program: Command): void {
  withCommonOptions(
    program
      .command("share [name]")
      .summary("create a temporary link to a file or a folder, or one that receives files")
      .description(
        "Prints a link that works without a sign-in until it expires.\n" +
          "  deposito share photos/cat.jpg           downloads one file; needs S3 enabled\n" +
          "  deposito share photos/                  shows the folder's files in a browser\n" +
          "  deposito share inbox/ --upload          receives files, and shows none",
      )
      .addOption(
        new Option(
          "--expires <time>",
          "how long the link is valid, such as 30m or 12h; for a folder 7d by default and at most 365d, and for a file at most 7d",
        )
          .argParser(durationParser(maxLinkSeconds / daySeconds))
          .default(daySeconds, "1d"),
      )
      .option("--upload", "let guests add files to the folder, instead of seeing it")
      .option("--limit <size>", "how much the link may receive in all, such as 500MiB (default: 10GiB)", parseLimit)
      .option("--list", "list the links to folders, or those to the named folder and its subfolders")
      .option("--end <link>", "end one link to a folder, given its id or its URL")
      .option("--end-all", "end all links that you have made, without changing your password or secret")
      .option("-f, --force", "make the link even if others can then see what guests upload"),
    {
      "--force": { conflicts: ["--list", "--end", "--end-all"] },
      "--expires": "always",
      "--upload": { only: folderScope },
      "--limit": { needs: ["--upload"] },
      "--list": { conflicts: ["--expires", "--upload", "--end", "--end-all"] },
      "--end": {
        conflicts: ["--expires", "--end-all"],
        only: { ...withoutName, description: "a link's id or URL: leave out the name" },
      },
      "--end-all": { conflicts: ["--expires"], only: withoutName },
    },
  ).action((name: string | undefined, options: ShareOptions, command: Command) => {
    const { end } = options;
    if (options.endAll) return inSession(options, endAll);
    if (end !== undefined) return inSession(options, (session) => endLink(session, end));
    if (options.list)
      return inSession(options, (session) => listLinks(session, name === "." ? "" : toFolderPrefix(name ?? "/")));
    if (name === undefined)
      command.error("error: missing required argument 'name'", { exitCode: exitCodes.usage.code });
    return inSession(options, async (session) => {
      const isFolder = options.upload ?? (await namesFolder(session, name));
      if (!isFolder) return await shareFile(session, name, options);
      const isDefault = command.getOptionValueSource("expires") === "default";
      await shareFolder(session, name, isDefault ? { ...options, expires: defaultLinkSeconds } : options);
    });
  });
}

function parseLimit(text: string): number {
  const limitBytes = parseByteSize(text);
  if (limitBytes >= 1 && Number.isSafeInteger(limitBytes)) return limitBytes;
  throw new InvalidArgumentError("It must be above 0, and below 8192TiB.");
}

/** S3 can store a file with content under a name that ends with `/`. Its link must not open the files below it. */
async function namesFolder(session: Session, name: string): Promise<boolean> {
  if (!isFolderName(name)) return false;
  if (name === "." || name === "/") return true;
  const file = await unlessNotFound(session.client().stat(name, { signal: session.signal }));
  return file === undefined || file.size === 0;
}

async function endAll(session: Session): Promise<void> {
  await session.client().endLinks({ signal: session.signal });
  session.output.result({ linksEnded: true }, session.output.texts.linksEnded);
}

async function shareFile(session: Session, name: string, { expires: seconds }: ShareOptions): Promise<void> {
  const { folderLinks: texts } = session.output.texts;
  if (seconds > maxFileDays * daySeconds)
    throw new CommandError("usage", texts.tooLongForFile(maxFileDays), texts.tooLongForFileHint);
  await session.attempt(name, async () => {
    const share = async (resolvedName: string) => ({
      name: resolvedName,
      url: await session
        .client()
        .share(resolvedName, { seconds, atPublicAddress: true, signal: session.signal })
        .catch(rethrowMissingS3),
    });
    const link = await withResolvedName(session, name, share, (folder) => texts.isFolderHint(shellQuote(folder)));
    session.refusePlaintextLink(link.url);
    const grantedSeconds = Number(new URL(link.url).searchParams.get("X-Amz-Expires"));
    if (grantedSeconds < seconds)
      session.output.note(session.output.texts.linkExpiresEarly(durationText(grantedSeconds)));
    session.output.result(link, link.url);
  });
}

/**
 * The client library throws a `TypeError` if the cluster has no S3 endpoint. Convert it, or it would be reported as a
 * bug.
 */
function rethrowMissingS3(error: unknown): never {
  if (!(error instanceof TypeError)) throw error;
  throw new CommandError(
    "failed",
    error.message,
    "an operator can enable S3 by setting s3 for each node in the configuration file",
  );
}
