/** `deposito share`: prints a presigned S3 URL that lets anyone download one file until it expires, or ends such links. */

import { type Command, Option } from "commander";
import { durationText } from "../../../client/display/format.ts";
import { shellQuote } from "../../../client/display/shell-quote.ts";
import { exitCodes } from "../../../node/process/exit-codes.ts";
import { CommandError } from "../../errors/command-error.ts";
import { withCommonOptions } from "../../options/common-options.ts";
import { durationParser } from "../../options/duration.ts";
import type { OptionScope } from "../../options/option-rules.ts";
import { type CommonOptions, inSession, type Session } from "../../session.ts";
import { withResolvedName } from "../../stored-files/resolve-name.ts";

interface ShareOptions extends CommonOptions {
  readonly expires: number;
  readonly endAll?: true;
}

const maxDays = 7;
const withoutName: OptionScope = {
  description: "all links at once: leave out the name",
  includes: (names) => names.length === 0,
};

export function addShare(program: Command): void {
  withCommonOptions(
    program
      .command("share [name]")
      .summary("create a temporary download link for a file")
      .description(
        "Prints a presigned URL that lets anyone download the file until the link expires. Requires a node with S3 enabled.",
      )
      .addOption(
        new Option("--expires <time>", "how long the link is valid, such as 30m or 12h; at most 7d")
          .argParser(durationParser(maxDays))
          .default(86_400, "1d"),
      )
      .option("--end-all", "end all links that you have made, without changing your password or secret"),
    { "--expires": "always", "--end-all": { conflicts: ["--expires"], only: withoutName } },
  ).action((name: string | undefined, options: ShareOptions, command: Command) => {
    if (options.endAll) return inSession(options, endAll);
    if (name === undefined)
      command.error("error: missing required argument 'name'", { exitCode: exitCodes.usage.code });
    return inSession(options, (session) => shareFile(session, name, options));
  });
}

async function endAll(session: Session): Promise<void> {
  await session.client().endLinks({ signal: session.signal });
  session.output.result({ linksEnded: true }, session.output.texts.linksEnded);
}

async function shareFile(session: Session, name: string, { expires: seconds }: ShareOptions): Promise<void> {
  await session.attempt(name, async () => {
    const share = async (resolvedName: string) => ({
      name: resolvedName,
      url: await session.client().share(resolvedName, { seconds, signal: session.signal }).catch(rethrowMissingS3),
    });
    const link = await withResolvedName(session, name, share, (folder) => {
      return `only single files can be shared; deposito ls --recursive ${shellQuote(folder)} lists the files in the folder`;
    });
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
