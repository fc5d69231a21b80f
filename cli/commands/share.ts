import type { Command } from "commander";
import { CommandError } from "../command-error.ts";
import { duration } from "../duration.ts";
import { durationText } from "../format.ts";
import { byName } from "../found-name.ts";
import { withCommonOptions } from "../options.ts";
import { type CommonOptions, inSession } from "../session.ts";
import { shellWord } from "../shell-word.ts";

interface ShareOptions extends CommonOptions {
  readonly expires: number;
}

const longestDays = 7;

export function addShare(program: Command): void {
  withCommonOptions(
    program
      .command("share <name>")
      .summary("make a link that opens a file for a while")
      .description(
        "Prints a link with which anyone can retrieve the file until it expires. It needs a node that speaks S3.",
      )
      .option("--expires <time>", "such as 30m, 12h or 7d, which is the longest", duration(longestDays), 86_400),
    { "--expires": "always" },
  ).action((name: string, options: ShareOptions) =>
    inSession(options, async (session) => {
      const { expires: seconds } = options;
      await session.attempt(name, async () => {
        const share = async (found: string) => ({
          name: found,
          url: await session.client().share(found, { seconds, signal: session.signal }).catch(toldWithoutS3),
        });
        const link = await byName(session, name, share, (folder) => {
          return `a link opens one file: deposito ls --recursive ${shellWord(folder)} lists those in it`;
        });
        session.refuseInClear(link.url);
        const promised = Number(new URL(link.url).searchParams.get("X-Amz-Expires"));
        if (promised < seconds) session.output.note(session.output.texts.linkEndsEarly(durationText(promised)));
        session.output.result(link, link.url);
      });
    }),
  );
}

/** A cluster without S3 is no bug of this program, as a TypeError would be. */
function toldWithoutS3(error: unknown): never {
  if (!(error instanceof TypeError)) throw error;
  throw new CommandError("failed", error.message, "an operator can give each node one: s3 in the configuration file");
}
