/** `deposito settings`: shows or changes the settings of the whole store. */

import type { Command } from "commander";
import { withCommonOptions } from "../../options/common-options.ts";
import { durationParser } from "../../options/duration.ts";
import { idleUploadsText } from "../../output/cluster-status.ts";
import { type CommonOptions, inSession } from "../../session.ts";

const maxDays = 36_500;
const daySeconds = 86_400;

export function addSettings(program: Command): void {
  withCommonOptions(
    program
      .command("settings")
      .summary("show or change the store's settings")
      .description("Shows the settings of the whole store. Changing one requires the admin token or the root key.")
      .option(
        "--idle-uploads <time>",
        "abort an S3 multipart upload that has received no part for this long, such as 7d, unless its bucket has its own period; 0 means never",
        (text) => (text === "0" ? 0 : durationParser(maxDays)(text) / daySeconds),
      ),
    { "--idle-uploads": "always" },
  ).action(({ idleUploads, ...options }: CommonOptions & { readonly idleUploads?: number }) =>
    inSession(options, async (session) => {
      const { output, signal } = session;
      // A node of an earlier release reports no settings, and aborts no idle upload.
      const settings =
        idleUploads === undefined
          ? ((await session.clusterView().cluster({ signal })).settings ?? { idleUploadsDays: 0 })
          : await session.operator().editSettings({ idleUploadsDays: idleUploads }, { signal });
      output.result(settings, idleUploadsText(settings, output.texts));
    }),
  );
}
