import type { Command } from "commander";
import { CommandError } from "../../errors/command-error.ts";
import { withCommonOptions } from "../../options/common-options.ts";
import { durationParser } from "../../options/duration.ts";
import { durationText } from "../../output/format.ts";
import { shellQuote } from "../../output/shell-quote.ts";
import { withResolvedName } from "../../remote/resolve-name.ts";
import { type CommonOptions, inSession } from "../../session.ts";

interface ShareOptions extends CommonOptions {
  readonly expires: number;
}

const maxDays = 7;

export function addShare(program: Command): void {
  withCommonOptions(
    program
      .command("share <name>")
      .summary("make a link that opens a file for a while")
      .description(
        "Prints a link with which anyone can retrieve the file until it expires. It needs a node that speaks S3.",
      )
      .option("--expires <time>", "such as 30m, 12h or 7d, which is the longest", durationParser(maxDays), 86_400),
    { "--expires": "always" },
  ).action((name: string, options: ShareOptions) =>
    inSession(options, async (session) => {
      const { expires: seconds } = options;
      await session.attempt(name, async () => {
        const share = async (resolvedName: string) => ({
          name: resolvedName,
          url: await session.client().share(resolvedName, { seconds, signal: session.signal }).catch(rethrowMissingS3),
        });
        const link = await withResolvedName(session, name, share, (folder) => {
          return `a link opens one file: deposito ls --recursive ${shellQuote(folder)} lists those in it`;
        });
        session.refusePlaintextLink(link.url);
        const grantedSeconds = Number(new URL(link.url).searchParams.get("X-Amz-Expires"));
        if (grantedSeconds < seconds)
          session.output.note(session.output.texts.linkExpiresEarly(durationText(grantedSeconds)));
        session.output.result(link, link.url);
      });
    }),
  );
}

/** A cluster without S3 is no bug of this program, as a TypeError would be. */
function rethrowMissingS3(error: unknown): never {
  if (!(error instanceof TypeError)) throw error;
  throw new CommandError("failed", error.message, "an operator can give each node one: s3 in the configuration file");
}
